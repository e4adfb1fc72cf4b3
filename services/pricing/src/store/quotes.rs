//! Quotes in Postgres. They are never changed, and can be found by their own id, by the id of the
//! request, or by the rider. They are deleted when the rider's account is erased, or some time
//! later if nobody has booked them.

use hexcab_cities::fare::{Fare, Line};
use hexcab_market::surge::surge_cell;
use hexcab_pg::{PgError, named};
use hexcab_types::{
    BasisPoints, CityId, Currency, FeatureSet, Journey, MeterTerms, Money, Page, PageToken, Point,
    PriceTerms, ProductId, QuoteId, RequestId, RiderId, Stop, Timestamp, WaitingTerms,
};
use sqlx::{FromRow, PgConnection, PgExecutor, types::Json};
use uuid::Uuid;

use super::{DemandRecord, Store, add_demand, invalid_row};
use crate::domain::quote::{Quote, QuoteRequest};

/// How many quotes of a trip a change is compared with.
const HISTORY_MAX: i32 = 50;

/// The columns of a quote. `SELECT *` would fail in open sessions after a migration has added a
/// column.
macro_rules! columns {
    () => {
        "quote_id, request_id, rider_id, city, product, pickup_lat_e7, pickup_lon_e7, \
         dropoff_lat_e7, dropoff_lon_e7, duration_s, distance_m, currency, price_minor, driver_pay_minor, tax_minor, \
         cancellation_fee_minor, line_labels, line_amounts_minor, surge_bp, surge_snapshot, fare_version, create_time, \
         expire_time, traceparent, needs, pickup_at, tax_bp, waiting_free_s, meter_hold_minor, meter_limit_minor, \
         waiting_paid_after_s, waiting_minute_minor, has_no_destination, meter_is_by_way, stop_lats_e7, stop_lons_e7, stop_waits_s, \
         passenger_count, luggage_count, replaces, via_lats_e7, via_lons_e7, tariff_time, customer, price_terms"
    };
}

#[derive(FromRow)]
struct Row {
    quote_id: Uuid,
    request_id: Uuid,
    rider_id: Uuid,
    city: String,
    product: String,
    pickup_lat_e7: i32,
    pickup_lon_e7: i32,
    dropoff_lat_e7: i32,
    dropoff_lon_e7: i32,
    duration_s: i32,
    distance_m: i32,
    currency: String,
    price_minor: i64,
    driver_pay_minor: i64,
    tax_minor: i64,
    cancellation_fee_minor: i64,
    line_labels: Vec<String>,
    line_amounts_minor: Vec<i64>,
    surge_bp: i32,
    surge_snapshot: Option<Uuid>,
    fare_version: i32,
    create_time: Timestamp,
    expire_time: Timestamp,
    traceparent: Option<String>,
    needs: Vec<String>,
    pickup_at: Option<Timestamp>,
    tax_bp: Option<i32>,
    waiting_free_s: Option<i32>,
    meter_hold_minor: Option<i64>,
    meter_limit_minor: Option<i64>,
    waiting_paid_after_s: Option<i32>,
    waiting_minute_minor: Option<i64>,
    has_no_destination: bool,
    meter_is_by_way: bool,
    stop_lats_e7: Vec<i32>,
    stop_lons_e7: Vec<i32>,
    stop_waits_s: Vec<i32>,
    passenger_count: i16,
    luggage_count: i16,
    replaces: Option<Uuid>,
    via_lats_e7: Vec<i32>,
    via_lons_e7: Vec<i32>,
    tariff_time: Option<Timestamp>,
    customer: Option<Uuid>,
    price_terms: Option<Json<PriceTerms>>,
}

impl Store {
    pub async fn quote(&self, id: QuoteId) -> Result<Option<Quote>, PgError> {
        fetch(self.pg.pool(), "quote_id", id.uuid()).await
    }

    pub async fn quote_by_request(&self, request: RequestId) -> Result<Option<Quote>, PgError> {
        fetch(self.pg.pool(), "request_id", request.uuid()).await
    }

    /// This quote, and those from which it was changed, the newest first.
    pub(crate) async fn quote_history(&self, id: QuoteId) -> Result<Vec<Quote>, PgError> {
        let rows: Vec<Row> = sqlx::query_as(concat!(
            "WITH RECURSIVE history (quote_id, age) AS (
                 SELECT $1::uuid, 1
                 UNION ALL
                 SELECT former, age + 1 FROM history JOIN changed_quotes USING (quote_id) WHERE age < $2)
             SELECT ", columns!(), " FROM history JOIN quotes USING (quote_id) ORDER BY age"))
 .bind(id.uuid())
 .bind(HISTORY_MAX)
 .fetch_all(self.pg.pool())
 .await?;
        rows.into_iter().map(Row::quote).collect()
    }

    /// Like [`Self::insert_quote`], for the change of a trip that has the quote `former`.
    pub(crate) async fn insert_changed_quote(
        &self,
        quote: &Quote,
        former: QuoteId,
    ) -> Result<Quote, PgError> {
        self.pg
            .idempotent("pricing.keep_changed_quote", |mut tx| async move {
                if !insert(&mut tx, quote).await? {
                    return known_quote(&mut tx, quote).await;
                }
                sqlx::query("INSERT INTO changed_quotes VALUES ($1, $2)")
                    .bind(quote.id.uuid())
                    .bind(former.uuid())
                    .execute(&mut *tx)
                    .await?;
                Ok(quote.clone())
            })
            .await
    }

    /// Reads a page of a rider's quotes, the newest first, and returns the token of the next page.
    pub async fn quotes_of_rider(
        &self,
        rider: RiderId,
        page: Page,
    ) -> Result<(Vec<Quote>, Option<PageToken>), PgError> {
        let rows: Vec<Row> = sqlx::query_as(
            concat!("SELECT ", columns!(), " FROM quotes WHERE rider_id = $1 AND ($2::timestamptz IS NULL OR (create_time, quote_id) < ($2, $3)) \
             ORDER BY create_time DESC, quote_id DESC LIMIT $4"),
        )
        .bind(rider.uuid())
        .bind(page.after.map(|last| last.created_at))
        .bind(page.after.map(|last| last.id))
        .bind(page.rows())
        .fetch_all(self.pg.pool())
        .await?;
        let mut quotes = rows
            .into_iter()
            .map(Row::quote)
            .collect::<Result<Vec<_>, _>>()?;
        let next = page.next_token(&mut quotes, |last| PageToken {
            created_at: last.created_at,
            id: last.id.uuid(),
        });
        Ok((quotes, next))
    }

    /// Keeps the quote of a trip: its receipt names the parts of the price. Repeating this does no
    /// harm.
    pub async fn quote_was_booked(&self, quote: QuoteId) -> Result<(), PgError> {
        self.keep_quotes(&[quote]).await
    }

    pub(crate) async fn keep_quotes(&self, quotes: &[QuoteId]) -> Result<(), PgError> {
        if quotes.is_empty() {
            return Ok(());
        }
        self.pg
            .single_statement("pricing.quote_was_booked", || {
                sqlx::query("DELETE FROM unbooked_quotes WHERE quote_id = ANY($1)")
                    .bind(hexcab_pg::column(quotes, |quote| quote.uuid()))
            })
            .await?;
        Ok(())
    }

    pub async fn delete_quotes(&self, rider: RiderId) -> Result<(), PgError> {
        self.pg
            .single_statement("pricing.delete_quotes", || {
                sqlx::query("DELETE FROM quotes WHERE rider_id = $1").bind(rider.uuid())
            })
            .await?;
        Ok(())
    }

    /// Stores a quote, and counts it as demand if `is_demand`. If the request already has a quote,
    /// returns that one and changes nothing.
    pub async fn insert_quote(&self, quote: &Quote, is_demand: bool) -> Result<Quote, PgError> {
        self.pg
            .idempotent("pricing.keep_quote", |mut tx| async move {
                // Read only when the request already has a quote. Under SERIALIZABLE, a transaction
                // that reads can conflict with writes to nearby rows and must run again. That would
                // be frequent when many riders ask for quotes at once.
                if !insert(&mut tx, quote).await? {
                    return known_quote(&mut tx, quote).await;
                }
                let record = DemandRecord {
                    kind: "quote",
                    subject: quote.id.uuid(),
                    city: quote.request.city.as_str(),
                    cell: surge_cell(quote.request.pickup),
                    rider: quote.request.rider,
                    at: quote.created_at,
                };
                if is_demand {
                    add_demand(&mut tx, &[record]).await?;
                }
                Ok(quote.clone())
            })
            .await
    }
}

async fn known_quote(connection: &mut PgConnection, new: &Quote) -> Result<Quote, PgError> {
    let known = fetch(connection, "request_id", new.request.id.uuid()).await?;
    known.ok_or_else(|| invalid_row("the id of the new quote belongs to another request"))
}

async fn fetch(
    executor: impl PgExecutor<'_>,
    key: &'static str,
    id: Uuid,
) -> Result<Option<Quote>, PgError> {
    let select = match key {
        "request_id" => concat!("SELECT ", columns!(), " FROM quotes WHERE request_id = $1"),
        _ => concat!("SELECT ", columns!(), " FROM quotes WHERE quote_id = $1"),
    };
    let row: Option<Row> = sqlx::query_as(select)
        .bind(id)
        .fetch_optional(executor)
        .await?;
    row.map(Row::quote).transpose()
}

/// Returns false when the request already has a quote. `unbooked_quotes` has no foreign key, because
/// its check would read `quotes`.
async fn insert(connection: &mut PgConnection, quote: &Quote) -> Result<bool, PgError> {
    let Quote { request, fare, .. } = quote;
    let labels: Vec<&str> = fare.lines.iter().map(|line| line.label.as_str()).collect();
    let amounts: Vec<i64> = fare.lines.iter().map(|line| line.amount.minor).collect();
    let stops = &request.journey.stops;
    let inserted = named!(
        query,
        concat!(
            "WITH stored AS (INSERT INTO quotes (",
            columns!(),
            ") VALUES ( \
                 $quote_id, $request_id, $rider_id, $city, $product, $pickup_lat_e7, \
                 $pickup_lon_e7, $dropoff_lat_e7, $dropoff_lon_e7, $duration_s, $distance_m, \
                 $currency, $price_minor, $driver_pay_minor, $tax_minor, \
                 $cancellation_fee_minor, $line_labels, $line_amounts_minor, $surge_bp, \
                 $surge_snapshot, $fare_version, $create_time, $expire_time, $traceparent, \
                 $needs, $pickup_at, $tax_bp, $waiting_free_s, $meter_hold_minor, \
                 $meter_limit_minor, $waiting_paid_after_s, $waiting_minute_minor, \
                 $has_no_destination, $meter_is_by_way, $stop_lats_e7, $stop_lons_e7, \
                 $stop_waits_s, $passenger_count, $luggage_count, $replaces, $via_lats_e7, \
                 $via_lons_e7, $tariff_time, $customer, $price_terms) \
             ON CONFLICT DO NOTHING RETURNING quote_id, create_time) \
             INSERT INTO unbooked_quotes SELECT * FROM stored"
        ),
        quote_id = quote.id.uuid(),
        request_id = request.id.uuid(),
        rider_id = request.rider.uuid(),
        city = request.city.as_str(),
        product = request.product.as_str(),
        pickup_lat_e7 = request.pickup.lat_e7(),
        pickup_lon_e7 = request.pickup.lon_e7(),
        dropoff_lat_e7 = request.dropoff.lat_e7(),
        dropoff_lon_e7 = request.dropoff.lon_e7(),
        duration_s = quote.duration_s,
        distance_m = quote.distance_m,
        currency = fare.price.currency.code(),
        price_minor = fare.price.minor,
        driver_pay_minor = fare.driver_pay.minor,
        tax_minor = fare.tax.minor,
        cancellation_fee_minor = fare.cancellation_fee.minor,
        line_labels = labels,
        line_amounts_minor = amounts,
        surge_bp = quote.surge.0.cast_signed(),
        surge_snapshot = quote.snapshot.map(|snapshot| snapshot.uuid()),
        fare_version = quote.fare_version,
        create_time = quote.created_at,
        expire_time = quote.expires_at,
        traceparent = &quote.traceparent,
        needs = request.needs.names(),
        pickup_at = request.pickup_at,
        tax_bp = quote.tax_rate.map(|rate| rate.0.cast_signed()),
        waiting_free_s = quote.waiting_free_s,
        meter_hold_minor = quote.meter.map(|terms| terms.hold.minor),
        meter_limit_minor = quote.meter.map(|terms| terms.limit.minor),
        waiting_paid_after_s = quote.waiting.map(|terms| terms.free_s),
        waiting_minute_minor = quote.waiting.map(|terms| terms.per_minute.minor),
        has_no_destination = request.journey.has_no_destination,
        meter_is_by_way = quote.meter.is_some_and(|terms| terms.is_by_way),
        stop_lats_e7 = column(stops, |stop| stop.point.lat_e7()),
        stop_lons_e7 = column(stops, |stop| stop.point.lon_e7()),
        stop_waits_s = column(stops, |stop| stop.wait_s),
        passenger_count = i16::from(request.journey.passenger_count),
        luggage_count = i16::from(request.journey.luggage_count),
        replaces = request.replaces.map(|former| former.uuid()),
        via_lats_e7 = column(&quote.vias, |via| via.lat_e7()),
        via_lons_e7 = column(&quote.vias, |via| via.lon_e7()),
        tariff_time = quote.tariff_time,
        customer = request.customer.map(|customer| customer.uuid()),
        price_terms = (request.customer.is_some() || request.price_terms != PriceTerms::default())
            .then_some(Json(&request.price_terms)),
    )
    .execute(connection)
    .await?;
    Ok(inserted.rows_affected() == 1)
}

fn column<T>(items: &[T], value: impl Fn(&T) -> i32) -> Vec<i32> {
    items.iter().map(value).collect()
}

fn points(lats_e7: &[i32], lons_e7: &[i32]) -> Result<Vec<Point>, PgError> {
    lats_e7
        .iter()
        .zip(lons_e7)
        .map(|(lat, lon)| Point::from_e7(*lat, *lon).map_err(invalid_row))
        .collect()
}

impl Row {
    fn journey(&self) -> Result<Journey, PgError> {
        let stops = points(&self.stop_lats_e7, &self.stop_lons_e7)?
            .into_iter()
            .zip(&self.stop_waits_s)
            .map(|(point, &wait_s)| Stop { point, wait_s });
        Ok(Journey {
            has_no_destination: self.has_no_destination,
            stops: stops.collect(),
            passenger_count: self.passenger_count.try_into().map_err(invalid_row)?,
            luggage_count: self.luggage_count.try_into().map_err(invalid_row)?,
        })
    }

    fn quote(self) -> Result<Quote, PgError> {
        let journey = self.journey()?;
        let currency: Currency = self.currency.parse().map_err(invalid_row)?;
        let money = |minor| Money::new(minor, currency);
        let lines = self.line_labels.into_iter().zip(self.line_amounts_minor);
        let tax_rate = self.tax_bp.map(|rate| BasisPoints(rate.cast_unsigned()));
        let meter = self
            .meter_hold_minor
            .zip(self.meter_limit_minor)
            .zip(tax_rate);
        let waiting = self.waiting_paid_after_s.zip(self.waiting_minute_minor);
        Ok(Quote {
            id: self.quote_id.into(),
            request: QuoteRequest {
                id: self.request_id.into(),
                rider: self.rider_id.into(),
                city: CityId::new(self.city).map_err(invalid_row)?,
                product: ProductId::new(self.product).map_err(invalid_row)?,
                pickup: Point::from_e7(self.pickup_lat_e7, self.pickup_lon_e7)
                    .map_err(invalid_row)?,
                dropoff: Point::from_e7(self.dropoff_lat_e7, self.dropoff_lon_e7)
                    .map_err(invalid_row)?,
                needs: FeatureSet::parse(self.needs).map_err(invalid_row)?,
                pickup_at: self.pickup_at,
                journey,
                replaces: self.replaces.map(Into::into),
                customer: self.customer.map(Into::into),
                price_terms: self.price_terms.map(|json| json.0).unwrap_or_default(),
            },
            vias: points(&self.via_lats_e7, &self.via_lons_e7)?,
            tariff_time: self
                .tariff_time
                .or(self.pickup_at)
                .unwrap_or(self.create_time),
            duration_s: self.duration_s,
            distance_m: self.distance_m,
            fare: Fare {
                price: money(self.price_minor),
                driver_pay: money(self.driver_pay_minor),
                tax: money(self.tax_minor),
                cancellation_fee: money(self.cancellation_fee_minor),
                lines: lines
                    .map(|(label, minor)| Line {
                        label,
                        amount: money(minor),
                    })
                    .collect(),
            },
            tax_rate,
            meter: meter.map(|((hold, limit), tax)| MeterTerms {
                hold: money(hold),
                limit: money(limit),
                tax,
                is_by_way: self.meter_is_by_way,
            }),
            waiting_free_s: self.waiting_free_s,
            waiting: waiting.map(|(free_s, per_minute)| WaitingTerms {
                free_s,
                per_minute: money(per_minute),
            }),
            surge: BasisPoints(self.surge_bp.cast_unsigned()),
            snapshot: self.surge_snapshot.map(Into::into),
            fare_version: self.fare_version,
            created_at: self.create_time,
            expires_at: self.expire_time,
            traceparent: self.traceparent,
        })
    }
}
