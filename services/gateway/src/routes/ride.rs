//! A ride, as its rider and its driver see it. Begin with [`rider`] and [`driver`].

pub mod alerts;
pub mod blocks;
pub mod city;
pub mod conversation;
pub mod destination;
pub mod driver;
pub mod links;
pub mod no_show;
pub mod places;
pub mod ratings;
pub mod rider;
pub mod street_rides;
pub mod ways;
