// The form in which a password is sent, as in crates/chat/src/users/password.rs.

/** @param {string} given */
export function preparedPassword(given) {
  const text = given.replace(/^\ufeff+/, "").replace(/[\r\n]+$/, "") || given;
  return text.replace(/\p{Zs}/gu, " ").normalize("NFC");
}
