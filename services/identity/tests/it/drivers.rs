//! Drivers apply, operators decide, and fleets import the drivers they have.

use hexcab_chassis::client::Channel;
use hexcab_proto::identity::v1::{
    ApproveDriverRequest, Document, Driver, DriverState, GetDriverRequest, ImportDriversRequest,
    ImportedDriver, ListDriversRequest, NewDriver, RemoveVehicleRequest, Role, SignInRequest,
    SubmitDriverRequest, SuspendDriverRequest, Vehicle, driver_service_client::DriverServiceClient,
};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::test_service::{PHONE, TestService, code_request, refusal, sign_in_request};

pub const OPERATOR: &str = "operators/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f";

pub fn new_id() -> String {
    Uuid::new_v4().to_string()
}

fn vehicle(plate: &str) -> Vehicle {
    Vehicle {
        plate: plate.to_owned(),
        make: "Toyota".to_owned(),
        model: "Prius".to_owned(),
        colour: "white".to_owned(),
        seats: 4,
        ..Vehicle::default()
    }
}

fn document(kind: &str, expire_date: &str) -> Document {
    Document {
        kind: kind.to_owned(),
        number: "D1234567".to_owned(),
        expire_date: expire_date.to_owned(),
        ..Document::default()
    }
}

pub fn application(driver: &str) -> SubmitDriverRequest {
    SubmitDriverRequest {
        request_id: new_id(),
        driver: driver.to_owned(),
        first_name: "Ana".to_owned(),
        last_name: "Silva".to_owned(),
        vehicles: vec![Vehicle {
            features: vec!["pets".to_owned()],
            wheelchair_access: true,
            ..vehicle("7abc123")
        }],
        documents: vec![
            document("driving_licence", "2099-05-30"),
            document("insurance", ""),
        ],
        ..SubmitDriverRequest::default()
    }
}

pub fn approval(driver: &str) -> ApproveDriverRequest {
    ApproveDriverRequest {
        request_id: new_id(),
        name: driver.to_owned(),
        operator: OPERATOR.to_owned(),
        version: 0,
    }
}

pub fn suspension(driver: &str) -> SuspendDriverRequest {
    SuspendDriverRequest {
        request_id: new_id(),
        name: driver.to_owned(),
        operator: OPERATOR.to_owned(),
        reason: "The insurance was cancelled.".to_owned(),
    }
}

pub struct Fleet {
    pub service: TestService,
    client: DriverServiceClient<Channel>,
}

impl Fleet {
    pub async fn start() -> Self {
        let service = TestService::start().await;
        let client = DriverServiceClient::new(service.channel.clone());
        Self { service, client }
    }

    /// Signs in a driver, and returns the name of their account.
    pub async fn sign_in(&mut self, phone: &str) -> String {
        let mut request = code_request(phone);
        request.role = Role::Driver.into();
        self.service.send_code(request).await.unwrap();
        let code = self.service.sms.messages().last().unwrap().code();
        let request = SignInRequest {
            role: Role::Driver.into(),
            ..sign_in_request(phone, &code)
        };
        self.service.enter(request).await.unwrap().account
    }

    pub async fn submit(&mut self, request: SubmitDriverRequest) -> Result<Driver, Status> {
        let response = self.client.submit_driver(request).await?;
        Ok(response.into_inner().driver.unwrap())
    }

    pub async fn approve(&mut self, request: ApproveDriverRequest) -> Result<Driver, Status> {
        let response = self.client.approve_driver(request).await?;
        Ok(response.into_inner().driver.unwrap())
    }

    pub async fn suspend(&mut self, request: SuspendDriverRequest) -> Result<Driver, Status> {
        let response = self.client.suspend_driver(request).await?;
        Ok(response.into_inner().driver.unwrap())
    }

    pub async fn driver(&mut self, name: &str) -> Result<Driver, Status> {
        let name = name.to_owned();
        let response = self.client.get_driver(GetDriverRequest { name }).await?;
        Ok(response.into_inner().driver.unwrap())
    }

    async fn list(&mut self, states: &[DriverState], token: &str) -> (Vec<String>, String) {
        let request = ListDriversRequest {
            states: states.iter().map(|state| i32::from(*state)).collect(),
            page_size: 2,
            page_token: token.to_owned(),
            fleet: String::new(),
        };
        let page = self
            .client
            .list_drivers(request)
            .await
            .unwrap()
            .into_inner();
        let names = page.drivers.into_iter().map(|driver| driver.name);
        (names.collect(), page.next_page_token)
    }

    async fn import(&mut self, request_id: &str, drivers: Vec<NewDriver>) -> Vec<ImportedDriver> {
        let request_id = request_id.to_owned();
        let request = ImportDriversRequest {
            request_id,
            drivers,
            fleet: String::new(),
        };
        let response = self.client.import_drivers(request).await.unwrap();
        response.into_inner().drivers
    }
}

/// The state, and the reasons why the driver may not go online.
fn state(driver: &Driver) -> (DriverState, Vec<&str>) {
    let reasons = driver
        .obstacles
        .iter()
        .map(|obstacle| obstacle.reason.as_str());
    (driver.state(), reasons.collect())
}

#[tokio::test]
async fn a_driver_applies_and_an_operator_approves_and_suspends_them() {
    let mut fleet = Fleet::start().await;
    let name = fleet.sign_in(PHONE).await;
    let new = fleet.driver(&name).await.unwrap();
    assert_eq!(state(&new), (DriverState::New, vec!["DRIVER_NOT_APPLIED"]));

    let applied = fleet.submit(application(&name)).await.unwrap();
    let waits = vec!["DRIVER_NOT_APPROVED"];
    assert_eq!(state(&applied), (DriverState::Applied, waits));
    assert_eq!(applied.phone, PHONE);

    let approved = fleet.approve(approval(&name)).await.unwrap();
    assert_eq!(state(&approved), (DriverState::Approved, vec![]));
    assert_eq!(
        (approved.first_name.as_str(), approved.last_name.as_str()),
        ("Ana", "Silva")
    );
    assert_eq!(
        (approved.decided_by.as_str(), approved.version),
        (OPERATOR, 2)
    );
    let expected = Vehicle {
        products: vec!["standard".to_owned()],
        approved: true,
        features: vec!["pets".to_owned(), "wheelchair".to_owned()],
        wheelchair_access: true,
        ..vehicle("7ABC123")
    };
    assert_eq!(approved.vehicles, [expected]);
    assert_eq!(approved.features, ["pets", "wheelchair"]);
    assert_eq!(applied.features, Vec::<String>::new());
    assert_eq!(approved.vehicle_in_use, "7ABC123");
    assert!(approved.documents.iter().all(|document| document.approved));

    let suspended = fleet.suspend(suspension(&name)).await.unwrap();
    let reasons = vec!["DRIVER_SUSPENDED"];
    assert_eq!(state(&suspended), (DriverState::Suspended, reasons));
    assert!(
        suspended.obstacles[0]
            .detail
            .contains("insurance was cancelled")
    );
    let again = fleet.approve(approval(&name)).await.unwrap();
    assert_eq!(state(&again), (DriverState::Approved, vec![]));
    assert_eq!(fleet.driver(&name).await.unwrap(), again);
}

#[tokio::test]
async fn a_driver_without_an_account_or_an_application_cannot_be_approved() {
    let mut fleet = Fleet::start().await;
    let stranger = format!("drivers/{}", Uuid::new_v4());
    let not_found = ("DRIVER_NOT_FOUND".to_owned(), Code::NotFound);
    assert_eq!(refusal(fleet.driver(&stranger).await), not_found);
    assert_eq!(
        refusal(fleet.submit(application(&stranger)).await),
        not_found
    );
    let rider = fleet.service.sign_in(PHONE).await.account;
    let as_driver = rider.replace("riders", "drivers");
    assert_eq!(refusal(fleet.driver(&as_driver).await), not_found);

    let name = fleet.sign_in(PHONE).await;
    let not_applied = ("DRIVER_NOT_APPLIED".to_owned(), Code::FailedPrecondition);
    assert_eq!(refusal(fleet.approve(approval(&name)).await), not_applied);
    assert_eq!(refusal(fleet.suspend(suspension(&name)).await), not_applied);
}

#[tokio::test]
async fn a_repeated_request_changes_nothing() {
    let mut fleet = Fleet::start().await;
    let name = fleet.sign_in(PHONE).await;
    fleet.submit(application(&name)).await.unwrap();
    let approval = approval(&name);
    fleet.approve(approval.clone()).await.unwrap();
    let suspended = fleet.suspend(suspension(&name)).await.unwrap();
    // An answer was lost, and the request arrives again after the suspension.
    assert_eq!(fleet.approve(approval.clone()).await.unwrap(), suspended);
    let reused = ApproveDriverRequest {
        version: 7,
        ..approval
    };
    let refused = ("REQUEST_ID_REUSED".to_owned(), Code::InvalidArgument);
    assert_eq!(refusal(fleet.approve(reused).await), refused);
}

#[tokio::test]
async fn an_approval_of_an_older_version_is_refused() {
    let mut fleet = Fleet::start().await;
    let name = fleet.sign_in(PHONE).await;
    let checked = fleet.submit(application(&name)).await.unwrap();
    let other_car = SubmitDriverRequest {
        request_id: new_id(),
        driver: name.clone(),
        vehicles: vec![vehicle("8XYZ999")],
        ..SubmitDriverRequest::default()
    };
    let current = fleet.submit(other_car).await.unwrap();
    let version = |version| ApproveDriverRequest {
        version,
        ..approval(&name)
    };
    let changed = ("DRIVER_CHANGED".to_owned(), Code::FailedPrecondition);
    assert_eq!(
        refusal(fleet.approve(version(checked.version)).await),
        changed
    );
    fleet.approve(version(current.version)).await.unwrap();
    let request = RemoveVehicleRequest {
        request_id: new_id(),
        driver: name.clone(),
        plate: "7-ABC-123".to_owned(),
    };
    let left = fleet
        .client
        .remove_vehicle(request)
        .await
        .unwrap()
        .into_inner()
        .driver
        .unwrap();
    assert_eq!(
        (left.vehicles.len(), left.vehicle_in_use.as_str()),
        (1, "8XYZ999")
    );
}

#[tokio::test]
async fn required_documents_expire() {
    let mut fleet = Fleet::start().await;
    let name = fleet.sign_in(PHONE).await;
    let now = fleet.service.clock.now();
    let tomorrow = (now + chrono::TimeDelta::days(1)).date_naive().to_string();
    let application = SubmitDriverRequest {
        documents: vec![document("driving_licence", &tomorrow)],
        ..application(&name)
    };
    fleet.submit(application).await.unwrap();
    let approved = fleet.approve(approval(&name)).await.unwrap();
    assert_eq!(state(&approved).1, ["DOCUMENT_MISSING"]);
    assert_eq!(
        approved.obstacles[0].detail,
        "the insurance is missing; submit it"
    );
    fleet.service.pass(3 * 24 * 3_600);
    let later = fleet.driver(&name).await.unwrap();
    assert_eq!(state(&later).1, ["DOCUMENT_EXPIRED", "DOCUMENT_MISSING"]);
}

#[tokio::test]
async fn operators_list_drivers_by_state_in_pages() {
    let mut fleet = Fleet::start().await;
    let mut names = Vec::new();
    for phone in ["+14155550101", "+14155550102", "+14155550103"] {
        let name = fleet.sign_in(phone).await;
        fleet.submit(application(&name)).await.unwrap();
        fleet.service.pass(1);
        names.insert(0, name);
    }
    fleet.sign_in("+14155550104").await;
    fleet.approve(approval(&names[1])).await.unwrap();
    let (first, next) = fleet.list(&[], "").await;
    let (second, end) = fleet.list(&[], &next).await;
    assert_eq!([first, second].concat(), names);
    assert_eq!(end, "");
    let (approved, _) = fleet.list(&[DriverState::Approved], "").await;
    assert_eq!(approved, names[1..2]);
    let both = [DriverState::Applied, DriverState::Suspended];
    assert_eq!(
        fleet.list(&both, "").await.0,
        [names[0].clone(), names[2].clone()]
    );
}

#[tokio::test]
async fn an_import_adds_each_driver_once_and_reports_the_others() {
    let mut fleet = Fleet::start().await;
    let signed_in = fleet.sign_in("+14155550101").await;
    let applied = fleet.sign_in("+14155550102").await;
    fleet.submit(application(&applied)).await.unwrap();
    let new = |phone: &str| NewDriver {
        phone: phone.to_owned(),
        first_name: "Li".to_owned(),
        vehicles: vec![vehicle("9CAB001")],
        ..NewDriver::default()
    };
    let drivers = || {
        let phones = [
            "+1 415 555 0100",
            "+14155550101",
            "+14155550102",
            "0151 1234",
        ];
        phones.map(new).to_vec()
    };
    let request = new_id();
    let results = |imported: &[ImportedDriver]| -> Vec<(bool, Option<DriverState>)> {
        let one = |it: &ImportedDriver| (it.created, it.driver.as_ref().map(Driver::state));
        imported.iter().map(one).collect()
    };
    let imported = fleet.import(&request, drivers()).await;
    let approved = Some(DriverState::Approved);
    let waits = Some(DriverState::Applied);
    let expected = [
        (true, approved),
        (true, approved),
        (false, waits),
        (false, None),
    ];
    assert_eq!(results(&imported), expected);
    assert!(
        imported[3].problem.contains("country code"),
        "{:?}",
        imported[3]
    );
    let account = imported[1].driver.as_ref().unwrap();
    assert_eq!(account.name, signed_in);

    // The same request again, as after a lost answer, and another import of the same file.
    assert_eq!(fleet.import(&request, drivers()).await, imported);
    let again = fleet.import(&new_id(), drivers()).await;
    let expected = [
        (false, approved),
        (false, approved),
        (false, waits),
        (false, None),
    ];
    assert_eq!(results(&again), expected);

    // An imported driver signs in with their phone, and keeps the profile.
    let imported = imported[0].driver.as_ref().unwrap();
    assert_eq!(fleet.sign_in(PHONE).await, imported.name);
    assert_eq!(&fleet.driver(&imported.name).await.unwrap(), imported);
}

#[tokio::test]
async fn an_invalid_field_of_an_application_is_named() {
    let mut fleet = Fleet::start().await;
    let name = fleet.sign_in(PHONE).await;
    let valid = application(&name);
    let with_vehicle = |vehicle| SubmitDriverRequest {
        vehicles: vec![vehicle],
        ..valid.clone()
    };
    let with_document = |document| SubmitDriverRequest {
        documents: vec![document],
        ..valid.clone()
    };
    let without_name = SubmitDriverRequest {
        first_name: String::new(),
        last_name: String::new(),
        ..valid.clone()
    };
    let unknown_vehicle = SubmitDriverRequest {
        vehicle_in_use: "8XYZ999".to_owned(),
        ..valid.clone()
    };
    let no_seats = Vehicle {
        seats: 0,
        ..vehicle("7ABC123")
    };
    for (request, field) in [
        (without_name, "first_name"),
        (unknown_vehicle, "vehicle_in_use"),
        (with_vehicle(vehicle("")), "vehicles[0].plate"),
        (with_vehicle(no_seats), "vehicles[0].seats"),
        (with_document(document("Licence", "")), "documents[0].kind"),
        (
            with_document(document("insurance", "30.05.2027")),
            "documents[0].expire_date",
        ),
    ] {
        let status = fleet.submit(request).await.unwrap_err();
        let expected = format!("{field}: ");
        assert!(
            status.message().starts_with(&expected),
            "{field}: {status:?}"
        );
        assert_eq!(refusal::<()>(Err(status)).0, "FIELD_INVALID");
    }
}

#[tokio::test]
async fn a_second_import_adds_a_missing_vehicle_and_replaces_none() {
    let mut fleet = Fleet::start().await;
    for (plate, expected) in [
        (None, None),
        (Some("9CAB001"), Some("9CAB001")),
        (Some("9CAB002"), Some("9CAB001")),
    ] {
        let new = NewDriver {
            phone: PHONE.to_owned(),
            first_name: "Li".to_owned(),
            vehicles: Vec::from_iter(plate.map(vehicle)),
            ..NewDriver::default()
        };
        let driver = fleet
            .import(&new_id(), vec![new])
            .await
            .remove(0)
            .driver
            .unwrap();
        let plates: Vec<_> = driver
            .vehicles
            .iter()
            .filter(|it| it.approved)
            .map(|it| it.plate.as_str())
            .collect();
        assert_eq!(plates, Vec::from_iter(expected));
    }
}

#[tokio::test]
async fn a_vehicle_stored_with_only_the_wheelchair_column_gets_the_feature() {
    const MIGRATION: &str = include_str!("../../migrations/0440_wheelchair_feature.sql");
    let mut fleet = Fleet::start().await;
    let name = fleet.sign_in(PHONE).await;
    fleet.submit(application(&name)).await.unwrap();
    let pg = fleet.service.db.connect().await;
    let stored = "UPDATE vehicles SET wheelchair_access = true, features = '{pets}'";
    for sql in [stored, MIGRATION] {
        sqlx::raw_sql(sql).execute(pg.pool()).await.unwrap();
    }
    let approved = fleet.approve(approval(&name)).await.unwrap();
    assert_eq!(approved.features, ["pets", "wheelchair"]);
    assert!(approved.vehicles[0].wheelchair_access);
}
