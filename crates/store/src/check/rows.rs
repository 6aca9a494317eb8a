//! Checks the rows of the small state against one another. Loading them would hide some mistakes.

use rustchat_chat::rows::Write;
use rustchat_chat::state::State;

/// Loads rows, in table order. Also returns the first contradiction between them.
pub(super) fn load(rows: Vec<Write>) -> (State, Option<String>) {
    let mut state = State::default();
    let mut broken = None;
    for row in rows {
        broken = broken.or_else(|| contradiction(&state, &row));
        state.load(row);
    }
    (state, broken)
}

/// The mistake in a room or a member, if any, given the rows before it: names of rooms are
/// unique, and every member belongs to a room and is a user.
pub fn contradiction(state: &State, row: &Write) -> Option<String> {
    match row {
        Write::Room(room) => {
            let name = room.name.as_ref()?;
            let other = state.room_named(name)?.row.id;
            Some(format!("the rooms {other} and {} are both called {name}", room.id))
        }
        Write::RoomMember(member) => {
            let room = member.room;
            let user = member.user;
            if state.room(room).is_none() {
                Some(format!("{user} is a member of the unknown room {room}"))
            } else if state.user(user).is_none() && !state.is_everybody(user) {
                Some(format!("room {room} has the unknown member {user}"))
            } else {
                None
            }
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::samples::Sample;
    use rustchat_chat::ids::ConversationId;
    use rustchat_chat::rows::Room;

    fn found(rows: Vec<Write>) -> String {
        load(rows).1.unwrap_or_default()
    }

    #[test]
    fn contradictory_rooms_and_members_are_found() {
        let mut sample = Sample::new();
        sample.found();
        sample.room();
        let rows: Vec<Write> = sample.state.rows().collect();
        assert_eq!(load(rows.clone()), (sample.state.clone(), None));
        let without = |left_out: &dyn Fn(&Write) -> bool| {
            found(rows.iter().filter(|row| !left_out(row)).cloned().collect())
        };
        let text = without(&|row| matches!(row, Write::Room(_)));
        assert!(text.contains("member of the unknown room 1"), "{text}");
        let text = without(&|row| matches!(row, Write::User(user) if user.name.as_str() == "bob"));
        assert!(text.contains("room 1 has the unknown member"), "{text}");
        let other = rows.iter().find_map(|row| match row {
            Write::Room(room) => Some(Room { id: ConversationId(2), ..room.clone() }),
            _ => None,
        });
        let twice = rows.iter().cloned().chain(other.map(Write::Room));
        let text = found(twice.collect());
        assert!(text.contains("rooms 1 and 2 are both called #ops"), "{text}");
    }

    #[test]
    fn histories_include_rooms_with_their_last_seq() {
        let mut sample = Sample::new();
        sample.found();
        sample.send(&["one"]);
        sample.room();
        sample.post(&["two"]);
        let ends: Vec<_> = sample.state.histories().map(|(id, last, _)| (id.0, last.0)).collect();
        assert_eq!(ends, [(1, 1), (2, 4)]);
    }
}
