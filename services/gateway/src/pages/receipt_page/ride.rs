//! The list on a receipt that says who rode when, from where to where, and in whose car.

use hexcab_proto::payment::v1::{Receipt, ReceiptCompany, ReceiptPlace, ReceiptRide, ReceiptRoute};
use hexcab_text::escaped;

use super::{Addresses, Locale, locale::Texts};

pub(super) fn details(
    receipt: &Receipt,
    ride: &ReceiptRide,
    addresses: &Addresses,
    locale: &Locale,
    zone: hexcab_cities::Tz,
) -> String {
    let texts = &locale.texts;
    let ride_name = locale.line("ride");
    let mut rows = vec![match ride.start_time {
        Some(_) => (
            &ride_name,
            locale.period(ride.start_time, ride.end_time, zone),
        ),
        None => (&texts.ended, locale.date_time(ride.end_time, zone)),
    }];
    if !receipt.passenger_name.is_empty() {
        rows.push((&texts.passenger, escaped(&receipt.passenger_name)));
    }
    if let Some(route) = &receipt.route {
        let pickup = place(route.pickup_place.as_ref(), addresses.pickup.as_deref());
        rows.extend(pickup.map(|text| (&texts.from, text)));
        for (index, stop) in route.stops.iter().enumerate() {
            let nearest = addresses.stops.get(index).and_then(Option::as_deref);
            rows.extend(place(stop.place.as_ref(), nearest).map(|text| (&texts.via, text)));
        }
        let dropoff = place(route.dropoff_place.as_ref(), addresses.dropoff.as_deref());
        rows.extend(dropoff.map(|text| (&texts.to, text)));
    }
    let product = locale.line(&ride.product_name);
    let vehicle = format!("{product} · {}", escaped(&ride.city_name));
    rows.push((&texts.vehicle, vehicle));
    if let Some(text) = receipt.route.as_ref().and_then(driver) {
        rows.push((&texts.driver, text));
    }
    if let Some(carrier) = &receipt.carrier {
        rows.push((&texts.carrier, carrier_details(carrier, texts)));
    }
    let rows = rows
        .into_iter()
        .map(|(name, text)| format!("<div><dt>{name}</dt><dd>{text}</dd></div>"));
    format!("<dl>{}</dl>", rows.collect::<String>())
}

/// The driver's first name, and the plate if it is known.
fn driver(route: &ReceiptRoute) -> Option<String> {
    let known: Vec<String> = [&*route.driver_first_name, &*route.plate]
        .into_iter()
        .filter(|text| !text.is_empty())
        .map(escaped)
        .collect();
    (!known.is_empty()).then(|| known.join(" · "))
}

/// The place that was chosen. The nearest address can be across a river, so it stands only for a
/// place with neither a name nor an address.
fn place(chosen: Option<&ReceiptPlace>, nearest: Option<&str>) -> Option<String> {
    let chosen = chosen.cloned().unwrap_or_default();
    let is_named = !chosen.name.is_empty() || !chosen.address.is_empty();
    let nearest = nearest.filter(|_| !is_named).unwrap_or_default();
    let mut lines: Vec<String> = [&*chosen.name, &*chosen.address, nearest, &*chosen.entrance]
        .into_iter()
        .filter(|line| !line.is_empty())
        .map(escaped)
        .collect();
    // The name of a house without a name of its own is its address.
    lines.dedup();
    (!lines.is_empty()).then(|| lines.join("<br>"))
}

/// Name, address and tax id of the company whose car it was.
fn carrier_details(carrier: &ReceiptCompany, texts: &Texts) -> String {
    let mut lines = vec![escaped(&carrier.name)];
    lines.extend(carrier.address.iter().map(|line| escaped(line)));
    if !carrier.tax_id.is_empty() {
        lines.push(format!("{}: {}", texts.tax_id, escaped(&carrier.tax_id)));
    }
    lines.join("<br>")
}
