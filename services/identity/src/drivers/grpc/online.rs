//! The gRPC API for the regular check of online drivers.

use std::{
    collections::{HashMap, HashSet},
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher},
};

use hexcab_proto::{
    convert::{FieldError, name, parsed},
    identity::v1::{self as pb, online_driver_service_server::OnlineDriverService},
};
use hexcab_types::DriverId;
use tonic::{Request, Response, Status};
use uuid::Uuid;

use super::{
    drivers::{DriverApi, erased},
    shifts::work_span,
};
use crate::{
    drivers::{
        domain::document,
        store::{online::ContinuedUse, work::WorkSpan},
    },
    status::Failure,
};

const DRIVERS_MAX: usize = 1_000;

/// Implements the gRPC service `OnlineDriverService`.
pub struct OnlineDriverApi(pub DriverApi);

/// A request, sorted by the tables that it concerns.
#[derive(Default)]
struct Reports {
    etags: HashMap<Uuid, String>,
    work: Vec<(DriverId, WorkSpan)>,
    uses: Vec<ContinuedUse>,
}

#[tonic::async_trait]
impl OnlineDriverService for OnlineDriverApi {
    async fn refresh_online_drivers(
        &self,
        request: Request<pb::RefreshOnlineDriversRequest>,
    ) -> Result<Response<pb::RefreshOnlineDriversResponse>, Status> {
        let reports = read_reports(request.into_inner().drivers)?;
        Ok(Response::new(self.refresh(reports).await?))
    }
}

impl OnlineDriverApi {
    async fn refresh(&self, reports: Reports) -> Result<pb::RefreshOnlineDriversResponse, Failure> {
        let Self(DriverApi(drivers)) = self;
        let store = drivers.store();
        let now = drivers.clock.now();
        store.record_latest_work(&reports.work, now).await?;
        let confirmed = store.confirm_vehicle_uses(&reports.uses, now).await?;
        let confirmed: HashSet<Uuid> = confirmed.into_iter().collect();
        Ok(pb::RefreshOnlineDriversResponse {
            changed_drivers: self.changed_drivers(&reports.etags).await?,
            unconfirmed_drivers: reports
                .uses
                .iter()
                .filter(|it| !confirmed.contains(&it.driver.uuid()))
                .map(|it| it.driver.name())
                .collect(),
        })
    }

    async fn changed_drivers(
        &self,
        known: &HashMap<Uuid, String>,
    ) -> Result<Vec<pb::ChangedDriver>, Failure> {
        let Self(api @ DriverApi(drivers)) = self;
        let store = drivers.store();
        let ids: Vec<Uuid> = known.keys().copied().collect();
        let required = format!("{:?}", drivers.config.required_documents);
        // The same in all replicas. If another release computes other hashes, the drivers are only
        // sent once more.
        let hasher = BuildHasherDefault::<DefaultHasher>::default();
        let revisions = store
            .revisions(&ids, document::day(drivers.clock.now()))
            .await?;
        let changed: Vec<_> = revisions
            .iter()
            .map(|it| (it, format!("{:x}", hasher.hash_one((it, &required)))))
            .filter(|(it, etag)| known.get(&it.account_id) != Some(etag))
            .collect();
        if changed.is_empty() {
            return Ok(Vec::new());
        }
        // Read after their revisions, so that a change in between is sent again and is never missed.
        let ids: Vec<Uuid> = changed.iter().map(|(it, _)| it.account_id).collect();
        let found = store.drivers_among(&ids).await?;
        let found: HashMap<_, _> = found.iter().map(|driver| (driver.id, driver)).collect();
        let changed = changed.into_iter().map(|(revision, etag)| {
            let id = DriverId::from(revision.account_id);
            let driver = found.get(&id).map(|driver| api.driver(driver));
            pb::ChangedDriver {
                name: id.name(),
                etag,
                driver: driver.or_else(|| revision.is_erased.then(|| erased(id))),
            }
        });
        Ok(changed.collect())
    }
}

fn read_reports(drivers: Vec<pb::OnlineDriver>) -> Result<Reports, FieldError> {
    if drivers.len() > DRIVERS_MAX {
        let problem = format!("must have at most {DRIVERS_MAX} entries");
        return Err(FieldError::new("drivers", problem));
    }
    let mut reports = Reports::default();
    for (at, report) in drivers.into_iter().enumerate() {
        reports.add(report).map_err(|error| {
            FieldError::new(format!("drivers[{at}].{}", error.field), error.problem)
        })?;
    }
    Ok(reports)
}

impl Reports {
    fn add(&mut self, report: pb::OnlineDriver) -> Result<(), FieldError> {
        let driver: DriverId = name(&report.driver, "driver")?;
        if self.etags.insert(driver.uuid(), report.etag).is_some() {
            return Err(FieldError::new("driver", "is in the list twice"));
        }
        for (field, span, driving) in [
            ("online", report.online, false),
            ("driving", report.driving, true),
        ] {
            if let Some(span) = span {
                self.work.push((
                    driver,
                    WorkSpan {
                        driving,
                        ..work_span(field, &span)?
                    },
                ));
            }
        }
        if !report.plate.is_empty() {
            self.uses.push(ContinuedUse {
                driver,
                plate: parsed(&report.plate, "plate")?,
                on_trip: report.on_trip,
            });
        }
        Ok(())
    }
}
