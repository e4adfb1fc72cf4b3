//! The gRPC service `hexcab.payment.v1.BooksService`: reports and files for the bookkeeper.

pub(crate) mod manual_transfer;
pub mod trial_balance;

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
use hexcab_invoice::Language;
use hexcab_proto::{
    convert::{FieldError, optional_name, parsed, required, to_timestamp},
    identity::v1::{GetAccountSummariesRequest, directory_service_client::DirectoryServiceClient},
    payment::v1::{self as proto, BooksFile, books_service_server::BooksService},
};
use hexcab_types::{CityId, DriverId};
use tonic::{Code, Request, Response, Status};

use super::{
    domain::{
        InvalidPeriod, Period,
        datev::Batch,
        quickbooks,
        reports::{SalesLine, Takings},
        table,
    },
    store::{BookStore, BooksError},
};
use crate::{
    config::{Config, cities::Cities},
    database::Database,
    wire::{fields::day, status::DOMAIN},
};

/// Identity's limit for one request.
const NAMES_PER_REQUEST: usize = 1_000;
const CSV: &str = "text/csv; charset=utf-8";

pub struct Books {
    store: BookStore,
    cities: Cities,
    clock: Clock,
    /// `None` if identity is not configured.
    directory: Option<DirectoryServiceClient<Channel>>,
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
        city: &City,
        period: Period,
        driver: Option<DriverId>,
    ) -> Result<Vec<Takings>, BooksError> {
        let mut shifts = self.store.books(city, period).await?.shifts(driver).await?;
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

    /// The first part of the file's name, and its content.
    async fn file(
        &self,
        city: &City,
        period: Period,
        file: BooksFile,
        language: Language,
    ) -> Result<(&'static str, Vec<u8>), Status> {
        let books = self.store.books(city, period);
        let currency = city.currency;
        Ok(match file {
            BooksFile::Unspecified => return Err(FieldError::new("file", "is required").into()),
            BooksFile::Sales => {
                let sales = books.await?.sales_lines().await?;
                ("sales", table::file(&sales, language, currency))
            }
            BooksFile::Shifts => {
                let shifts = self.shifts(city, period, None).await?;
                ("shifts", table::file(&shifts, language, currency))
            }
            BooksFile::Documents => {
                let documents = books.await?.documents().await?;
                ("documents", table::file(&documents, language, currency))
            }
            BooksFile::OpenItems => {
                let items = books.await?.open_items().await?;
                ("open-items", table::file(&items, language, currency))
            }
            BooksFile::Journal => {
                let journal = books.await?.journal().await?;
                ("journal", table::file(&journal, language, currency))
            }
            BooksFile::Quickbooks => {
                let journal = books.await?.journal().await?;
                (
                    "quickbooks",
                    quickbooks::file(&journal, &city.books, currency),
                )
            }
            BooksFile::Datev => {
                let batch = Batch {
                    rules: &city.books,
                    period,
                    currency,
                    created_at: self
                        .clock
                        .now()
                        .with_timezone(&city.calendar())
                        .naive_local(),
                };
                let journal = books.await?.journal().await?;
                // DATEV offers only files whose name begins with EXTF_ for an import.
                ("EXTF_Buchungsstapel", batch.file(&journal)?)
            }
        })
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
        let shifts = self.shifts(&city, period, driver).await?;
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
        let file = request.file();
        let (city, period) = self.scope(request.period)?;
        let language = Language::from_tag(match request.language.as_str() {
            "" => city.language(),
            tag => tag,
        });
        let (kind, content) = self.file(&city, period, file, language).await?;
        let content_type = if file == BooksFile::Datev {
            "text/csv; charset=windows-1252"
        } else {
            CSV
        };
        Ok(Response::new(proto::ExportBooksResponse {
            file_name: format!(
                "{kind}_{}_{}_{}.csv",
                city.id, period.first_day, period.last_day
            ),
            content_type: content_type.to_owned(),
            content,
        }))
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
