//! Translates field names of the other services' requests to the names that apps send.

/// Field names in requests to other services, and the names that apps use for them.
const SENT_AS: [(&str, &str); 21] = [
    ("as_of_time", "as_of"),
    ("credential_json", "credential"),
    ("currency_code", "currency"),
    ("expire_date", "expires_on"),
    ("extras", "costs"),
    ("first_day", "from"),
    ("from_time", "from"),
    ("full_name", "name"),
    ("last_day", "to"),
    ("lat_e7", "lat"),
    ("lon_e7", "lon"),
    ("luggage_count", "luggage"),
    ("minimum", "minimum_minor"),
    ("name", "id"),
    ("passenger_count", "passengers"),
    ("pickup_time", "pickup_at"),
    ("request_id", "Idempotency-Key"),
    ("start_code", "code"),
    ("states", "state"),
    ("to_time", "to"),
    ("trip", "id"),
];

/// The field that causes a reason code, for errors that name no field.
const OF_REASON: [(&str, &str); 33] = [
    ("AS_OF_IN_FUTURE", "as_of"),
    ("CASH_NOT_TAKEN", "payment_method"),
    ("CITY_UNKNOWN", "city"),
    ("CODE_WRONG", "code"),
    ("EXTRA_TOO_HIGH", "costs"),
    ("EXTRA_UNKNOWN", "costs"),
    ("METERED_AMOUNT_MISSING", "metered"),
    ("METERED_AMOUNT_TOO_HIGH", "metered"),
    ("MINIMUM_INVALID", "minimum_minor"),
    ("NEED_UNKNOWN", "needs"),
    ("NO_SUCH_LINE", "failed"),
    ("NOT_METERED", "metered"),
    ("NOT_PAID_IN_CAR", "paid_with"),
    ("NOT_YOUR_QUOTE", "quote_token"),
    ("OUT_OF_PICKUP_AREA", "pickup"),
    ("PAYMENT_NOT_CONFIRMED", "paid_with"),
    ("PHONE_INVALID", "phone"),
    ("PHONE_TAKEN", "phone"),
    ("PICKUP_TIME_NOT_QUOTED", "pickup_at"),
    ("PICKUP_TIME_PASSED", "pickup_at"),
    ("PRODUCT_UNKNOWN", "product"),
    ("QUOTE_EXPIRED", "quote_token"),
    ("QUOTE_FOR_ANOTHER_PAYER", "quote_token"),
    ("QUOTE_FOR_ANOTHER_RIDE", "quote_token"),
    ("QUOTE_FORGED", "quote_token"),
    ("QUOTE_USED", "quote_token"),
    ("REFUND_AMOUNT_INVALID", "amount"),
    ("REQUEST_ID_REUSED", "Idempotency-Key"),
    ("SCHEDULE_TOO_FAR", "pickup_at"),
    ("TERMINAL_NOT_TAKEN", "payment_method"),
    ("TIP_AMOUNT_INVALID", "amount"),
    ("TOO_MANY_PASSENGERS", "passengers"),
    ("WRONG_START_CODE", "code"),
];

/// Translates the path of a field to the names that apps send: `pickup_time` becomes `pickup_at`.
pub fn sent(path: &str) -> String {
    // The `name` of a passenger or a place is not a resource name.
    if path.starts_with("passenger.") || path.contains("_place") {
        return path.to_owned();
    }
    let path = path.strip_prefix("period.").unwrap_or(path);
    let known = |part: &str| SENT_AS.iter().find(|(theirs, _)| *theirs == part);
    path.split('.')
        .map(|part| known(part).map_or(part, |(_, sent)| sent))
        .collect::<Vec<_>>()
        .join(".")
}

/// The field that causes a reason code, if there is one.
pub fn of_reason(reason: &str) -> Option<&'static str> {
    let found = OF_REASON.iter().find(|(known, _)| *known == reason);
    found.map(|(_, field)| *field)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_has_the_name_that_the_app_sent() {
        for (theirs, expected) in [
            ("name", "id"),
            ("passenger.name", "passenger.name"),
            ("stop_places[1].name", "stop_places[1].name"),
            ("passenger_count", "passengers"),
            ("period.last_day", "to"),
        ] {
            assert_eq!(sent(theirs), expected);
        }
    }
}
