//! Discovery's datagrams, with the signature of an answer made and verified.

use crate::tls::{Fingerprint, Hint};
use bytes::Bytes;
use rustchat_wire::{WireError, discovery};

pub use rustchat_wire::discovery::{Asker, Question, decode_question, encode_question};

/// The leader's answer. Its `signer` is the leader's certificate authority.
pub type Answer = discovery::Answer<Fingerprint>;

/// Encodes an answer as [`discovery::encode_answer`] does, and signs it if there is a key.
pub fn encode_answer(answer: &Answer, max: usize, hint: Option<&Hint>) -> Result<Bytes, WireError> {
    discovery::encode_answer(answer, max, hint.map(|hint| |text: &[u8]| hint.sign(text)))
}

/// Decodes an answer as [`discovery::decode_answer`] does, and verifies its signature.
pub fn decode_answer(datagram: &[u8], nonce: Option<[u8; 16]>) -> Result<Answer, WireError> {
    discovery::decode_answer(datagram, nonce, |text, leader, signature| {
        Hint::verify(text, leader, signature, rustchat_os::clock::system_time())
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tls::{Authority, NodeKeys};
    use rand::RngExt;
    use rustchat_chat::ids::NodeId;

    use rustchat_chat::limits;
    use rustchat_chat::scripts::seeds;
    use rustchat_wire::message::ServerAddress;
    use rustchat_wire::random;

    #[test]
    fn a_question_is_padded_and_an_answer_is_never_longer() {
        let authority = Authority::make("west", rustchat_os::clock::system_time()).unwrap();
        let text = authority.node(NodeId(3), rustchat_os::clock::system_time(), 9).unwrap();
        let keys = NodeKeys::parse(&text, NodeId(3)).unwrap();
        seeds(500, |rng| {
            let signed: bool = rng.random();
            let purpose = if rng.random() { Asker::Client } else { Asker::Cluster };
            let question = Question { version: random::small(rng), nonce: rng.random(), purpose };
            let asked = encode_question(&question);
            assert_eq!(asked.len(), limits::QUESTION_BYTES);
            assert_eq!(decode_question(&asked), Ok(question));
            assert_eq!(decode_question(&asked[..511]), Err(WireError::Field("padding")));
            let count = rng.random_range(0..40);
            let answer = Answer {
                version: random::small(rng),
                nonce: question.nonce,
                cluster_name: "west".to_owned(),
                cluster: random::cluster(rng),
                generation: random::number(rng),
                leader: ServerAddress { node_id: NodeId(3), ..random::addresses(rng, 1).remove(0) },
                members: random::addresses(rng, count),
                signer: None,
                far_apart: rng.random(),
            };
            let keys = signed.then_some(&keys);
            let answer = Answer { signer: keys.map(|keys| keys.fingerprint), ..answer };
            let datagram = encode_answer(&answer, asked.len(), keys.map(|k| &k.hint)).unwrap();
            assert!(datagram.len() <= asked.len());
            let got = decode_answer(&datagram, None).unwrap();
            let fitting = answer.members[..got.members.len()].to_vec();
            assert_eq!(got, Answer { members: fitting, ..answer.clone() });
            let mut bent = datagram.to_vec();
            bent[rng.random_range(0..datagram.len())] ^= 1 << rng.random_range(0..8);
            let signer = decode_answer(&bent, None).ok().and_then(|answer| answer.signer);
            assert!(signer.is_none() || signer != answer.signer);
            let dropped = got.members.len() < answer.members.len();
            assert!(
                !dropped || datagram.len() + 80 > asked.len(),
                "a member was left out for nothing"
            );
            assert!(matches!(
                encode_answer(&answer, 20, None),
                Err(WireError::TooLong { limit: 20, .. })
            ));
        });
    }
}
