//! The edge of the street graph while it is being built.

/// The part of a street between two neighbouring nodes, in one direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Arc {
    pub from: u32,
    pub to: u32,
    pub street: u32,
    /// Whether the direction is opposite to the order of the street's nodes.
    pub backward: bool,
    /// Whether it is only for the beginning or end of a ride.
    pub is_private: bool,
}

impl Arc {
    pub const fn reversed(self) -> Self {
        Self {
            from: self.to,
            to: self.from,
            backward: !self.backward,
            ..self
        }
    }
}
