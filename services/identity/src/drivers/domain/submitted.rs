//! What a driver submits and an operator approves: vehicles and documents. What was approved stays
//! valid until its successor is approved.

/// Something that a driver submits.
pub trait Submission: PartialEq {
    /// Whether this is another version of the same thing.
    fn replaces(&self, other: &Self) -> bool;
}

/// A submission, and whether an operator has approved it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Submitted<T> {
    pub item: T,
    pub approved: bool,
}

/// Adds a submission, which waits for approval. It replaces an earlier one that still waits.
pub fn submit<T: Submission>(all: &mut Vec<Submitted<T>>, item: T) {
    all.retain(|known| known.approved || !item.replaces(&known.item));
    if all.iter().all(|known| known.item != item) {
        let approved = false;
        all.push(Submitted { item, approved });
    }
}

/// Approves all submissions. Each replaces what was approved before.
pub fn approve<T: Submission>(all: &mut Vec<Submitted<T>>) {
    let (waiting, mut approved): (Vec<_>, Vec<_>) = all.drain(..).partition(|it| !it.approved);
    for new in waiting {
        approved.retain(|known| !new.item.replaces(&known.item));
        let item = new.item;
        let is_approved = true;
        approved.push(Submitted {
            item,
            approved: is_approved,
        });
    }
    *all = approved;
}
