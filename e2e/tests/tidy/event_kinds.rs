//! Checks the list of event kinds by which consumers catch up after an upgrade.

use prost_reflect::DescriptorPool;

const ADDED_KINDS: &str = include_str!("../../../libs/bus/added-kinds.txt");
/// The envelopes of the topics with consumer groups, and how many of their kinds every consumer knows.
const ENVELOPES: [(&str, usize); 3] = [
    ("hexcab.trip.v1.TripEvent", 24),
    ("hexcab.payment.v1.PaymentEvent", 27),
    ("hexcab.identity.v1.IdentityEvent", 8),
];

#[test]
fn every_new_kind_of_event_is_listed_for_the_catch_up() {
    let pool = DescriptorPool::decode(hexcab_proto::FILE_DESCRIPTOR_SET).unwrap();
    for (name, older_kinds) in ENVELOPES {
        let envelope = pool.get_message_by_name(name).unwrap();
        let cases = envelope
            .oneofs()
            .find(|oneof| oneof.name() == "event")
            .unwrap();
        let unlisted: Vec<_> = cases
            .fields()
            .map(|case| case.kind().as_message().unwrap().full_name().to_owned())
            .filter(|kind| !ADDED_KINDS.lines().any(|added| added == kind))
            .collect();
        assert_eq!(
            unlisted.len(),
            older_kinds,
            "append the new one to libs/bus/added-kinds.txt: {unlisted:?}"
        );
    }
}
