// Describes a person's absence: the time until which they are not paged, and their away message.

/** @import { Person } from "../generated.js" */

const HALF_YEAR_MS = 183 * 86_400_000;

/** Formats the end of an absence in local time. @param {number} ms */
export function endInWords(ms) {
  const end = new Date(ms);
  const isToday = end.toDateString() === new Date().toDateString();
  return end.toLocaleString(undefined, {
    year: ms - Date.now() > HALF_YEAR_MS ? "numeric" : undefined,
    ...(!isToday && { month: "short", day: "numeric" }),
    hour: "2-digit",
    minute: "2-digit",
  });
}

/** Such as `away until 17:00`. Empty while the person can be paged. @param {Person} [person] */
export function awayUntil(person) {
  const ms = Number(person?.awayUntilMs);
  return ms > Date.now() ? `away until ${endInWords(ms)}` : "";
}

/** Such as `away until 17:00: dentist`. Empty for a person who is not away. @param {Person} [person] */
export const absenceOf = (person) =>
  person?.away ? `${awayUntil(person) || "away"}: ${person.away}` : awayUntil(person);
