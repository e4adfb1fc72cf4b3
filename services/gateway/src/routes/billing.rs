//! Customers who pay by invoice: their members, desks, vouchers and invoices.

pub mod customers;
pub mod desks;
pub mod invoices;
pub mod memberships;
pub mod moved_rides;
