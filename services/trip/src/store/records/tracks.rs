//! The positions of rides whose distance decides the price.

use hexcab_track::{Fix, Quality};
use hexcab_types::{Point, TripId};
use uuid::Uuid;

use crate::store::{ExecuteError, TripStore};

/// A response with this many is below gRPC's limit of 4 MiB.
const POSITIONS_MAX: i64 = 100_000;

#[derive(sqlx::FromRow)]
struct PositionRow {
    recorded_ms: i64,
    lat_e7: i32,
    lon_e7: i32,
    accuracy_m: i32,
    speed_cm_s: Option<i32>,
    is_faked: bool,
}

impl PositionRow {
    fn fix(self) -> Option<Fix> {
        let speed_cm_s = self.speed_cm_s.map_or(u32::MAX, i32::unsigned_abs);
        Some(Fix {
            point: Point::from_e7(self.lat_e7, self.lon_e7).ok()?,
            recorded_ms: self.recorded_ms,
            quality: Quality::new(self.accuracy_m.unsigned_abs(), speed_cm_s, self.is_faked),
        })
    }
}

impl TripStore {
    /// Adds the positions whose time is not saved yet.
    pub async fn save_positions(&self, positions: &[(TripId, Fix)]) -> Result<(), ExecuteError> {
        let fixes = || positions.iter().map(|(_, fix)| fix);
        // Gateways save the same positions. In one order, their statements cannot deadlock.
        sqlx::query(
            "INSERT INTO track_positions (trip, recorded_ms, lat_e7, lon_e7, accuracy_m, speed_cm_s, is_faked)
             SELECT * FROM unnest($1::uuid[], $2::bigint[], $3::integer[], $4::integer[], $5::integer[], $6::integer[], $7::boolean[])
             ORDER BY 1, 2 ON CONFLICT DO NOTHING",
        )
        .bind(positions.iter().map(|(trip, _)| trip.uuid()).collect::<Vec<Uuid>>())
        .bind(fixes().map(|fix| fix.recorded_ms).collect::<Vec<_>>())
        .bind(fixes().map(|fix| fix.point.lat_e7()).collect::<Vec<_>>())
        .bind(fixes().map(|fix| fix.point.lon_e7()).collect::<Vec<_>>())
        .bind(fixes().map(|fix| i32::from(fix.quality.accuracy_m)).collect::<Vec<_>>())
        .bind(fixes().map(|fix| fix.quality.speed_cm_s.map(i32::from)).collect::<Vec<_>>())
        .bind(fixes().map(|fix| fix.quality.is_faked).collect::<Vec<_>>())
        .execute(self.pg.pool())
        .await?;
        Ok(())
    }

    /// The oldest first.
    pub async fn saved_positions(&self, trip: TripId) -> Result<Vec<Fix>, ExecuteError> {
        let rows: Vec<PositionRow> = sqlx::query_as(
            "SELECT recorded_ms, lat_e7, lon_e7, accuracy_m, speed_cm_s, is_faked FROM track_positions
             WHERE trip = $1 ORDER BY recorded_ms LIMIT $2",
        )
        .bind(trip.uuid())
        .bind(POSITIONS_MAX)
        .fetch_all(self.pg.pool())
        .await?;
        Ok(rows.into_iter().filter_map(PositionRow::fix).collect())
    }

    /// Deletes the tracks that have got no position for a day. Their receipts have the route.
    pub async fn delete_old_tracks(&self) -> Result<(), ExecuteError> {
        sqlx::query(
            "DELETE FROM track_positions WHERE trip IN (
                 SELECT trip FROM track_positions WHERE saved_at < now() - interval '1 day'
                 EXCEPT SELECT trip FROM track_positions WHERE saved_at >= now() - interval '1 day')",
        )
        .execute(self.pg.pool())
        .await?;
        Ok(())
    }
}
