//! The macro that derives the structs, their methods and the declarations from the table.

/// Takes any number of entries followed by a group, repeatedly. An entry is a documented field:
///
/// ```text
/// /// The help text
/// field: Given<T> { key: "key", syntax: SYNTAX, default: VALUE, PROPERTY: VALUE, … }
/// ```
///
/// Without `default`, the field is an `Option<Given<T>>`. The other properties are optional, and
/// are fields of `Declaration`. A group, `group field: Struct { ENTRIES }`, becomes a nested struct.
macro_rules! settings {
    ($(
        $($(#[doc = $doc:literal])+ $field:ident: $type:ty { $($entry:tt)* })*
        group $group:ident: $Group:ident {
            $($(#[doc = $inner_doc:literal])+ $inner:ident: $inner_type:ty { $($inner_entry:tt)* })+
        }
    )+) => {
        /// The settings of one server. `None` means that `nodes.conf` or the system decides.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct Settings {
            /// The configuration file that was read.
            pub file: Option<PathBuf>,
            $($($(#[doc = $doc])+ pub $field: $type,)* pub $group: $Group,)+
            /// Problems that are not errors, such as unknown variables.
            pub warnings: Vec<String>,
        }

        $(
            #[derive(Clone, Debug, PartialEq, Eq)]
            pub struct $Group {
                $($(#[doc = $inner_doc])+ pub $inner: $inner_type,)+
            }
        )+

        /// All settings, in the order of the documentation.
        pub const DECLARATIONS: &[Declaration] = &[$(
            $(entry!(declare concat!($($doc),+); $($entry)*),)*
            $(entry!(declare concat!($($inner_doc),+); $($inner_entry)*),)+
        )+];

        impl Settings {
            /// Invalid values are recorded in `layers`, and replaced by their defaults.
            pub(super) fn read(layers: &mut Layers<'_>) -> Self {
                Self {
                    file: layers.sources.file(),
                    $(
                        $($field: entry!(read layers; $($entry)*),)*
                        $group: $Group { $($inner: entry!(read layers; $($inner_entry)*),)+ },
                    )+
                    warnings: layers.misspelled_variables(),
                }
            }

            /// One function for each of [`DECLARATIONS`], which shows its value.
            pub(super) const ROWS: &[fn(&Self, &Declaration) -> SettingRow] = &[$(
                $(|all, it| entry!(syntax $($entry)*).row(it, (&all.$field).into()),)*
                $(|all, it| entry!(syntax $($inner_entry)*).row(it, (&all.$group.$inner).into()),)+
            )+];

            /// One function for each of [`DECLARATIONS`], which copies its value.
            pub(super) const COPIES: &[fn(&mut Self, &Self)] = &[$(
                $(|to, from| to.$field.clone_from(&from.$field),)*
                $(|to, from| to.$group.$inner.clone_from(&from.$group.$inner),)+
            )+];
        }
    };
}

/// Derives one thing from the properties of an entry: its syntax, its value or its declaration.
macro_rules! entry {
    (syntax key: $key:literal, syntax: $syntax:expr, $($rest:tt)*) => {
        $syntax
    };
    (read $layers:ident; key: $key:literal, syntax: $syntax:expr, default: $default:expr,
        $($rest:tt)*) => {
        $syntax.read($layers, $key).unwrap_or_else(|| Given::default_of($default))
    };
    (read $layers:ident; key: $key:literal, syntax: $syntax:expr, $($rest:tt)*) => {
        $syntax.read($layers, $key)
    };
    (declare $doc:expr; key: $key:literal, syntax: $syntax:expr, default: $default:expr,
        $($rest:tt)*) => {
        Declaration {
            default: Some(|| ($syntax.show)(&$default)),
            ..entry!(declare $doc; key: $key, syntax: $syntax, $($rest)*)
        }
    };
    (declare $doc:expr; key: $key:literal, syntax: $syntax:expr, $($name:ident: $value:expr,)*) => {
        Declaration {
            key: $key,
            doc: $doc,
            kind: $syntax.kind,
            value_name: $syntax.value_name,
            is_secret: $syntax.secret.is_some(),
            check: |text| $syntax.check(text),
            $($name: $value,)*
            ..Declaration::USUAL
        }
    };
}

pub(super) use {entry, settings};
