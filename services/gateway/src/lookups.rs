//! Reads what several routes or workflows need, from the cities and from other services.

pub mod city;
pub mod debts;
pub mod driven_way;
pub mod driver;
pub mod fleets;
pub mod mapped_cities;
pub mod memberships;
pub mod order_forms;
pub mod places;
pub mod receipt;
pub mod served_cities;
pub mod ways;
