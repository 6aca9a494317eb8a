//! Macros that use a type or a function in every way that a change could break. Their code is
//! compiled, but never run.

pub(super) fn any<T>() -> T {
    unreachable!("the uses are only compiled")
}

pub(super) fn keep<T>(_value: T) {}

/// Takes each struct apart without `..`, and builds it again.
macro_rules! structs {
    ($($name:ident { $($field:ident: $type:ty),* $(,)? })*) => {$(
        const _: fn($name) -> $name = |$name { $($field),* }| {
            $(super::uses::keep::<&$type>(&$field);)*
            $name { $($field),* }
        };
    )*};
}

/// Reads the fields of structs that a program cannot build.
macro_rules! open_structs {
    ($($name:ident { $($field:ident: $type:ty),* $(,)? })*) => {$(
        const _: fn(&$name) = |value| {
            $(super::uses::keep::<&$type>(&value.$field);)*
        };
    )*};
}

/// Builds every variant.
macro_rules! open_enums {
    ($($name:ident {
        $($variant:ident $(($($part:ty),*))? $({ $($field:ident: $type:ty),* $(,)? })?),* $(,)?
    })*) => {$(
        const _: fn() = || {$(
            super::uses::keep::<$name>(
                $name::$variant
                $(($(super::uses::any::<$part>()),*))?
                $({ $($field: super::uses::any::<$type>()),* })?
            );
        )*};
    )*};
}

/// Builds every variant, and matches them without a wildcard.
macro_rules! enums {
    ($($name:ident { $($variant:ident $(($($part:tt)*))? $({ $($field:tt)* })?),* $(,)? })*) => {$(
        open_enums! { $name { $($variant $(($($part)*))? $({ $($field)* })?),* } }
        const _: fn(&$name) = |value| match value {
            $($name::$variant { .. })|* => {}
        };
    )*};
}

/// Reads each constant.
macro_rules! constants {
    ($($($path:ident)::+: $type:ty;)*) => {$(
        const _: $type = $($path)::+;
    )*};
}

/// Calls each function.
macro_rules! functions {
    ($($($path:ident)::+ ($($argument:ty),* $(,)?) -> $result:ty;)*) => {$(
        const _: fn() = || {
            let _result: $result = $($path)::+($(super::uses::any::<$argument>()),*);
        };
    )*};
}

/// Calls each function, and awaits its result.
macro_rules! async_functions {
    ($($($path:ident)::+ ($($argument:ty),* $(,)?) -> $result:ty;)*) => {$(
        const _: fn() = || {
            super::uses::keep(async {
                let call = $($path)::+($(super::uses::any::<$argument>()),*);
                let _result: $result = call.await;
            });
        };
    )*};
}
