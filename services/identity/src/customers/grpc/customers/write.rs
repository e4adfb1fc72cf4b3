//! Converts customers and their orderers to messages.

use chrono::NaiveDate;
use hexcab_proto::{convert::to_timestamp, identity::v1 as pb};

use crate::customers::domain::{
    customer::{CostCentre, Customer, InvoicePeriod},
    customer_field::CustomerField,
    order::Payer,
    order_rules::OrderRules,
    orderer::{Desk, Member, Voucher},
};

impl From<Customer> for pb::Customer {
    fn from(customer: Customer) -> Self {
        let account = customer.account;
        let invoice_period = match account.invoice_period {
            InvoicePeriod::Monthly => pb::InvoicePeriod::Monthly,
            InvoicePeriod::Weekly => pb::InvoicePeriod::Weekly,
            InvoicePeriod::ByRide => pb::InvoicePeriod::ByRide,
        };
        Self {
            name: customer.id.name(),
            number: customer.number,
            city: customer.city.into(),
            title: account.title,
            address: Some(pb::PostalAddress {
                street: account.address.street,
                addition: account.address.addition,
                post_code: account.address.post_code,
                town: account.address.town,
                country: account.address.country,
            }),
            vat_id: account.vat_id,
            invoice_email: account.invoice_email,
            language: account.language,
            buyer_reference: account.buyer_reference,
            payment_days: account.payment_days,
            invoice_period: invoice_period.into(),
            shows_passengers: account.shows_passengers,
            credit_limit_minor: account.credit_limit_minor,
            cost_centres: account.cost_centres.iter().map(cost_centre).collect(),
            fields: account.fields.into_iter().map(field).collect(),
            rules: Some(rules(account.rules)),
            price_terms: account.prices.as_ref().map(Into::into),
            is_blocked: account.is_blocked,
            version: customer.version,
            create_time: Some(to_timestamp(customer.created_at)),
        }
    }
}

impl From<&Payer> for pb::Payer {
    fn from(payer: &Payer) -> Self {
        let customer = &payer.customer;
        Self {
            customer: customer.id.name(),
            title: customer.account.title.clone(),
            city: customer.city.to_string(),
            language: customer.account.language.clone(),
            cost_centres: payer.cost_centres().into_iter().map(cost_centre).collect(),
            fields: payer.fields().into_iter().map(field).collect(),
            price_terms: customer.account.prices.as_ref().map(Into::into),
            max_ride_minor: payer.max_ride_minor().unwrap_or_default(),
            orders_for_others: payer.orders_for_others(),
            desk: payer.desk().cloned().map(Into::into),
            voucher_title: payer
                .voucher()
                .map(|voucher| voucher.title.clone())
                .unwrap_or_default(),
        }
    }
}

impl From<Member> for pb::Member {
    fn from(member: Member) -> Self {
        Self {
            name: member.id.name(),
            contact: member.contact,
            cost_centre: member.limits.cost_centre.unwrap_or_default(),
            max_ride_minor: member.limits.max_ride_minor.unwrap_or_default(),
            orders_for_others: member.orders_for_others,
            create_time: Some(to_timestamp(member.created_at)),
        }
    }
}

impl From<Desk> for pb::Desk {
    fn from(desk: Desk) -> Self {
        Self {
            name: desk.id.name(),
            title: desk.title,
            cost_centre: desk.limits.cost_centre.unwrap_or_default(),
            max_ride_minor: desk.limits.max_ride_minor.unwrap_or_default(),
            create_time: Some(to_timestamp(desk.created_at)),
        }
    }
}

impl From<Voucher> for pb::Voucher {
    fn from(voucher: Voucher) -> Self {
        let date = |date: Option<NaiveDate>| date.map_or_else(String::new, |date| date.to_string());
        Self {
            name: voucher.id.name(),
            title: voucher.title,
            code: voucher.code.as_str().to_owned(),
            cost_centre: voucher.limits.cost_centre.unwrap_or_default(),
            max_ride_minor: voucher.limits.max_ride_minor.unwrap_or_default(),
            max_uses: voucher.max_uses.unwrap_or_default(),
            budget_minor: voucher.budget_minor.unwrap_or_default(),
            first_date: date(voucher.first_date),
            last_date: date(voucher.last_date),
            create_time: Some(to_timestamp(voucher.created_at)),
            end_time: voucher.ended_at.map(to_timestamp),
        }
    }
}

fn cost_centre(centre: &CostCentre) -> pb::CostCentre {
    pb::CostCentre {
        code: centre.code.clone(),
        title: centre.title.clone(),
    }
}

fn field(field: CustomerField) -> pb::CustomerField {
    pb::CustomerField {
        label: field.label,
        is_required: field.is_required,
        pattern: field.pattern,
        example: field.example,
    }
}

fn rules(rules: OrderRules) -> pb::OrderRules {
    let hours = rules.hours.into_iter().map(|hours| pb::OrderHours {
        weekdays: hours
            .weekdays
            .iter()
            .map(|day| day.number_from_monday() as i32)
            .collect(),
        from: hours.from.format("%H:%M").to_string(),
        to: hours.to.format("%H:%M").to_string(),
    });
    let areas = rules.areas.into_iter().map(|area| pb::OrderArea {
        title: area.title,
        centre: Some(area.centre.into()),
        radius_m: area.radius_m,
    });
    pb::OrderRules {
        hours: hours.collect(),
        areas: areas.collect(),
        max_ride_minor: rules.max_ride_minor.unwrap_or_default(),
    }
}
