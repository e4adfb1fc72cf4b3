//! Operators search for riders and drivers, and read their names.

use hexcab_chassis::client::Channel;
use hexcab_proto::identity::v1::{
    self as pb, AccountMatch, DriverState, MatchedField, SearchAccountsRequest,
    SearchAccountsResponse, directory_service_client::DirectoryServiceClient,
    driver_service_client::DriverServiceClient, fleet_service_client::FleetServiceClient,
    rider_service_client::RiderServiceClient,
};
use hexcab_types::RiderId;
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    drivers::application,
    test_service::{PHONE, TestService},
};

const ACME: &str = "fleets/acme";

struct Directory {
    service: TestService,
}

impl Directory {
    async fn start() -> Self {
        let service = TestService::start().await;
        Self { service }
    }

    fn channel(&self) -> Channel {
        self.service.channel.clone()
    }

    async fn add_rider(&self, phone: &str, full_name: &str) -> String {
        let request = pb::AddRiderRequest {
            request_id: Uuid::new_v4().to_string(),
            phone: phone.to_owned(),
            full_name: full_name.to_owned(),
            new_rider: RiderId::from(Uuid::new_v4()).name(),
        };
        let mut riders = RiderServiceClient::new(self.channel());
        let added = riders.add_rider(request).await.unwrap();
        added.into_inner().rider.unwrap().name
    }

    /// Imports Ana Silva with this plate.
    async fn add_driver(&self, phone: &str, plate: &str, fleet: &str) -> String {
        let mut papers = application("");
        plate.clone_into(&mut papers.vehicles[0].plate);
        let request = pb::ImportDriversRequest {
            request_id: Uuid::new_v4().to_string(),
            drivers: vec![pb::NewDriver {
                phone: phone.to_owned(),
                first_name: papers.first_name,
                last_name: papers.last_name,
                vehicles: papers.vehicles,
                documents: papers.documents,
            }],
            fleet: fleet.to_owned(),
        };
        let mut drivers = DriverServiceClient::new(self.channel());
        let imported = drivers.import_drivers(request).await.unwrap();
        let driver = imported.into_inner().drivers.remove(0).driver;
        driver.unwrap().name
    }

    async fn ask(&self, request: SearchAccountsRequest) -> Result<SearchAccountsResponse, Status> {
        let mut client = DirectoryServiceClient::new(self.channel());
        Ok(client.search_accounts(request).await?.into_inner())
    }

    async fn riders(&self, text: &str) -> Vec<String> {
        names(self.ask(search(text)).await.unwrap().riders)
    }

    async fn drivers(&self, text: &str) -> Vec<String> {
        names(self.ask(search(text)).await.unwrap().drivers)
    }

    async fn summaries(&self, names: &[&str], fleet: &str) -> pb::GetAccountSummariesResponse {
        let request = pb::GetAccountSummariesRequest {
            names: names.iter().copied().map(str::to_owned).collect(),
            fleet: fleet.to_owned(),
        };
        let mut client = DirectoryServiceClient::new(self.channel());
        let found = client.get_account_summaries(request).await.unwrap();
        found.into_inner()
    }
}

fn search(text: &str) -> SearchAccountsRequest {
    SearchAccountsRequest {
        text: text.to_owned(),
        country: "US".to_owned(),
        ..SearchAccountsRequest::default()
    }
}

fn search_of_acme(text: &str) -> SearchAccountsRequest {
    SearchAccountsRequest {
        fleet: ACME.to_owned(),
        ..search(text)
    }
}

fn names(matches: Vec<AccountMatch>) -> Vec<String> {
    let accounts = matches.into_iter().map(|found| found.account.unwrap());
    accounts.map(|account| account.name).collect()
}

#[tokio::test]
async fn a_rider_is_found_by_a_part_of_the_name_whatever_its_case_and_accents() {
    let directory = Directory::start().await;
    let cases = [
        (
            "José Müller-Weiß",
            &["JOSE", "müll", "mueller", "ller", "weiss jo"][..],
        ),
        ("Łukasz O’Brien", &["luk", "o'brien", "obrien"]),
        ("Ольга Ёлкина", &["ольга", "ЕЛКИН"]),
        ("Νίκος", &["ΝΙΚΟΣ"]),
        ("王小明", &["小明"]),
    ];
    for (number, (full_name, texts)) in cases.into_iter().enumerate() {
        let phone = format!("+1415555010{number}");
        let rider = directory.add_rider(&phone, full_name).await;
        for text in texts {
            assert_eq!(directory.riders(text).await, [rider.as_str()], "{text}");
        }
    }
    for text in ["jose brien", "j", "%%", "j_se", "\\", "'; --"] {
        assert!(directory.riders(text).await.is_empty(), "{text}");
    }
}

#[tokio::test]
async fn the_best_matches_come_first_and_fill_the_limit() {
    let directory = Directory::start().await;
    let inside = directory.add_rider("+14155550101", "Diana").await;
    let beginning = directory.add_rider("+14155550102", "Anatol").await;
    let whole = directory.add_rider("+14155550103", "Zita Ana").await;
    let expected = [whole, beginning, inside];
    assert_eq!(directory.riders("ana").await, expected);
    let two = SearchAccountsRequest {
        limit: 2,
        ..search("ana")
    };
    let found = directory.ask(two).await.unwrap();
    assert_eq!(names(found.riders), expected[..2]);
}

#[tokio::test]
async fn a_phone_number_is_found_in_every_usual_form() {
    let directory = Directory::start().await;
    let rider = directory.add_rider("+14155550166", "").await;
    directory.add_rider("+12125550177", "").await;
    for text in [
        "+1 415 555 0166",
        "(415) 555-0166",
        "14155550166",
        "555 0166",
        "0166",
        "415 55",
        "+1415",
    ] {
        assert_eq!(directory.riders(text).await, [rider.as_str()], "{text}");
    }
    assert!(directory.riders("166").await.is_empty());
}

#[tokio::test]
async fn only_the_house_finds_somebody_by_an_earlier_number() {
    let directory = Directory::start().await;
    let rider = directory.add_rider(PHONE, "").await;
    directory.service.change_phone(&rider, "+12125550177").await;
    let found = directory.ask(search(PHONE)).await.unwrap().riders;
    assert_eq!(found[0].field(), MatchedField::EarlierPhone);
    assert_eq!(names(found), [rider]);
    let of_acme = directory.ask(search_of_acme(PHONE)).await.unwrap();
    assert!(of_acme.riders.is_empty());
}

#[tokio::test]
async fn a_driver_is_found_by_name_and_by_plate_with_or_without_spaces() {
    let directory = Directory::start().await;
    let driver = directory.add_driver(PHONE, "MÜ-E 123", "").await;
    for text in ["mue123", "MÜ E-123", "e 12", "ana silv", "0100"] {
        assert_eq!(directory.drivers(text).await, [driver.as_str()], "{text}");
        assert!(directory.riders(text).await.is_empty(), "{text}");
    }
    let found = directory.summaries(&[&driver], "").await.accounts;
    assert_eq!(found[0].full_name, "Ana Silva");
    assert_eq!(found[0].first_name, "Ana");
    assert_eq!(found[0].plate, "MÜ-E 123");
    assert_eq!(found[0].driver_state(), DriverState::Approved);
}

#[tokio::test]
async fn a_partner_fleet_gets_only_its_drivers() {
    let directory = Directory::start().await;
    let fleet = pb::Fleet {
        name: ACME.to_owned(),
        title: "Acme Taxi".to_owned(),
        ..pb::Fleet::default()
    };
    let mut fleets = FleetServiceClient::new(directory.channel());
    let request = pb::SaveFleetRequest { fleet: Some(fleet) };
    fleets.save_fleet(request).await.unwrap();
    let own = directory.add_driver("+14155550101", "CAB 1", ACME).await;
    let foreign = directory.add_driver("+14155550102", "CAB 2", "").await;
    for text in ["silva", "cab", "415555"] {
        assert_eq!(directory.drivers(text).await.len(), 2, "{text}");
        let found = directory.ask(search_of_acme(text)).await.unwrap();
        assert_eq!(names(found.drivers), [own.as_str()], "{text}");
    }
    let found = directory.summaries(&[&own, &foreign], ACME).await.accounts;
    assert_eq!(found.len(), 1);
    assert_eq!(found[0].name, own);
}

#[tokio::test]
async fn an_erased_rider_is_not_found_and_has_no_name() {
    let directory = Directory::start().await;
    let rider = directory.add_rider(PHONE, "Ana Silva").await;
    directory.service.erase(&rider).await;
    assert!(directory.riders("silva").await.is_empty());
    assert!(directory.riders(PHONE).await.is_empty());
    let unknown = RiderId::from(Uuid::new_v4()).name();
    let found = directory.summaries(&[&rider, &unknown], "").await;
    assert!(found.accounts.is_empty());
    assert_eq!(found.erased, [rider.as_str()]);
    assert!(directory.summaries(&[&rider], ACME).await.erased.is_empty());
}

#[tokio::test]
async fn an_invalid_text_is_refused_and_not_repeated() {
    let directory = Directory::start().await;
    for text in [String::new(), "silva\0".to_owned(), "silva".repeat(21)] {
        let refused = directory.ask(search(&text)).await.unwrap_err();
        assert_eq!(refused.code(), Code::InvalidArgument);
        assert!(!refused.message().contains("silva"), "{refused}");
    }
}
