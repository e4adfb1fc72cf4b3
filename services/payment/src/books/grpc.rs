//! The gRPC service `hexcab.payment.v1.BooksService`: reports and files for the bookkeeper.

mod files;
pub(crate) mod manual_transfer;
pub(crate) mod trial_balance;

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

use hexcab_chassis::{
    Clock,
    client::{Channel, ClientConfig, channel},
    status,
};
use hexcab_cities::{City, CurrentRules};
use hexcab_proto::{
    convert::{FieldError, optional_name, parsed, required, to_timestamp},
    identity::v1::{GetAccountSummariesRequest, directory_service_client::DirectoryServiceClient},
    payment::v1::{self as proto, books_service_server::BooksService},
};
use hexcab_types::{CityId, DriverId};
use tokio::sync::Semaphore;
use tonic::{Code, Request, Response, Status, codegen::BoxStream};

use super::{
    domain::{
        InvalidPeriod, Period,
        reports::{SalesLine, Takings},
    },
    store::{BookStore, BooksError, BooksReader},
};
use crate::{
    config::{Config, cities::Cities},
    database::Database,
    wire::{fields::day, status::DOMAIN},
};

/// Identity's limit for one request.
const NAMES_PER_REQUEST: usize = 1_000;

pub struct Books {
    store: BookStore,
    cities: Cities,
    clock: Clock,
    /// `None` if identity is not configured.
    directory: Option<DirectoryServiceClient<Channel>>,
    downloads: Arc<Semaphore>,
}

impl Books {
    /// # Errors
    /// If the endpoint of identity is not a valid URL.
    pub fn new(
        store: Database,
        cities: Cities,
        clock: Clock,
        config: &Config,
    ) -> anyhow::Result<Self> {
        let client = ClientConfig {
            service_token: config.peers_token.clone(),
            ..ClientConfig::default()
        };
        let directory = match config.peers.identity.as_str() {
            "" => None,
            endpoint => Some(DirectoryServiceClient::new(channel(endpoint, &client)?)),
        };
        Ok(Self {
            store: BookStore::new(store),
            cities,
            clock,
            directory,
            downloads: Arc::new(Semaphore::new(files::DOWNLOADS_MAX)),
        })
    }

    fn scope(&self, given: Option<proto::BooksPeriod>) -> Result<(Arc<City>, Period), Status> {
        let given = required(given, "period")?;
        let id: CityId = parsed(&given.city, "period.city")?;
        let first_day = day(&given.first_day, "period.first_day")?;
        let last_day = day(&given.last_day, "period.last_day")?;
        let period = Period::new(first_day, last_day)?;
        let city = self
            .cities
            .get(id.as_str())
            .map(CurrentRules::get)
            .ok_or_else(|| {
                let message = format!("city {id} is not served; GET /v1/cities lists the cities");
                status::error(Code::NotFound, "CITY_UNKNOWN", DOMAIN, message)
            })?;
        Ok((city, period))
    }

    async fn shifts(
        &self,
        books: BooksReader<'_>,
        driver: Option<DriverId>,
    ) -> Result<Vec<Takings>, BooksError> {
        let mut shifts = books.shifts(driver).await?;
        let drivers: BTreeSet<String> = shifts.iter().map(|shift| shift.driver.name()).collect();
        let names = self.full_names(&Vec::from_iter(drivers)).await;
        for shift in &mut shifts {
            shift.driver_name = names.get(&shift.driver.name()).cloned().unwrap_or_default();
        }
        Ok(shifts)
    }

    /// A report also has the id of each driver, so it does not fail for a missing name.
    async fn full_names(&self, drivers: &[String]) -> HashMap<String, String> {
        let mut names = HashMap::new();
        let Some(mut directory) = self.directory.clone() else {
            return names;
        };
        for some in drivers.chunks(NAMES_PER_REQUEST) {
            let request = GetAccountSummariesRequest {
                names: some.to_vec(),
                fleet: String::new(),
            };
            if let Ok(found) = directory.get_account_summaries(request).await {
                let accounts = found.into_inner().accounts;
                names.extend(accounts.into_iter().map(|it| (it.name, it.full_name)));
            }
        }
        names
    }
}

#[tonic::async_trait]
impl BooksService for Books {
    async fn get_sales_report(
        &self,
        request: Request<proto::GetSalesReportRequest>,
    ) -> Result<Response<proto::GetSalesReportResponse>, Status> {
        let (city, period) = self.scope(request.into_inner().period)?;
        let sales = self.store.books(&city, period).await?.sales_lines().await?;
        Ok(Response::new(proto::GetSalesReportResponse {
            currency_code: city.currency.to_string(),
            rows: sales.into_iter().map(sales_row).collect(),
        }))
    }

    async fn get_shift_report(
        &self,
        request: Request<proto::GetShiftReportRequest>,
    ) -> Result<Response<proto::GetShiftReportResponse>, Status> {
        let request = request.into_inner();
        let driver = optional_name(&request.driver, "driver")?;
        let (city, period) = self.scope(request.period)?;
        let books = self.store.books(&city, period).await?;
        let shifts = self.shifts(books, driver).await?;
        Ok(Response::new(proto::GetShiftReportResponse {
            currency_code: city.currency.to_string(),
            shifts: shifts.into_iter().map(shift_takings).collect(),
        }))
    }

    async fn export_books(
        &self,
        request: Request<proto::ExportBooksRequest>,
    ) -> Result<Response<proto::ExportBooksResponse>, Status> {
        let request = request.into_inner();
        let file = self.wanted_file(request.file(), request.period, &request.language)?;
        Ok(Response::new(self.export(&file).await?))
    }

    async fn stream_books(
        &self,
        request: Request<proto::StreamBooksRequest>,
    ) -> Result<Response<BoxStream<proto::StreamBooksResponse>>, Status> {
        let request = request.into_inner();
        let file = self.wanted_file(request.file(), request.period, &request.language)?;
        Ok(Response::new(self.stream(file).await?))
    }
}

fn sales_row(SalesLine { sales, is_fee }: SalesLine) -> proto::SalesRow {
    proto::SalesRow {
        is_fee,
        tax_bp: sales.sum.rate.0.cast_signed(),
        method: proto::PaymentMethod::from(sales.method).into(),
        plate: sales.plate,
        rides: sales.rides,
        net_minor: sales.sum.net_minor(),
        tax_minor: sales.sum.tax_minor,
        gross_minor: sales.sum.gross_minor,
    }
}

fn shift_takings(takings: Takings) -> proto::ShiftTakings {
    proto::ShiftTakings {
        driver: takings.driver.name(),
        driver_name: takings.driver_name,
        plate: takings.plate,
        start_time: Some(to_timestamp(takings.first_at.to_utc())),
        end_time: Some(to_timestamp(takings.last_at.to_utc())),
        rides: takings.rides,
        cash_minor: takings.cash_minor,
        terminal_minor: takings.terminal_minor,
        card_minor: takings.card_minor,
        account_minor: takings.account_minor,
        tips_minor: takings.tips_minor,
        driver_share_minor: takings.driver_share_minor,
    }
}

impl From<InvalidPeriod> for Status {
    fn from(invalid: InvalidPeriod) -> Self {
        FieldError::new("period.last_day", invalid.to_string()).into()
    }
}

impl From<BooksError> for Status {
    fn from(error: BooksError) -> Self {
        match error {
            BooksError::TooLong => {
                let message = error.to_string();
                status::error(Code::FailedPrecondition, "BOOKS_TOO_LONG", DOMAIN, message)
            }
            BooksError::Store(error) => error.into(),
        }
    }
}
