//! Drivers, operators and API keys belong to partner fleets, or to the house.

use hexcab_chassis::client::Channel;
use hexcab_proto::identity::v1::{
    CreateApiKeyRequest, Document, FindApiKeyRequest, FindBrowserSessionRequest, Fleet,
    GetDriverRequest, GetSessionRequest, ImportDriversRequest, InviteOperatorRequest,
    ListDriversRequest, ListFleetsRequest, ListOperatorsRequest, MoveDriverRequest, NewDriver,
    SaveFleetRequest, api_key_service_client::ApiKeyServiceClient,
    driver_service_client::DriverServiceClient, fleet_service_client::FleetServiceClient,
    session_service_client::SessionServiceClient,
};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    guards::refused_by,
    office::{ANA, Office, invitation},
    test_service::{TestService, refusal},
};

const ACME: &str = "fleets/acme";

fn fleet(name: &str) -> Fleet {
    Fleet {
        name: name.to_owned(),
        title: "Acme Taxi".to_owned(),
        email: "office@example.com".to_owned(),
        phone: "+1 415 555 0123".to_owned(),
        accepts_rides: true,
        max_commission_bp: 1_000,
        ..Fleet::default()
    }
}

async fn save(channel: &Channel, fleet: Fleet) -> Result<Fleet, Status> {
    let request = SaveFleetRequest { fleet: Some(fleet) };
    let mut fleets = FleetServiceClient::new(channel.clone());
    Ok(fleets
        .save_fleet(request)
        .await?
        .into_inner()
        .fleet
        .unwrap())
}

fn not_found() -> (String, Code) {
    ("FLEET_NOT_FOUND".to_owned(), Code::NotFound)
}

#[tokio::test]
async fn saving_a_fleet_again_replaces_what_is_known_about_it() {
    let service = TestService::start().await;
    let created = save(&service.channel, fleet(ACME)).await.unwrap();
    assert_eq!(created.phone, "+14155550123");
    let changed = Fleet {
        title: "Acme Cars".to_owned(),
        email: String::new(),
        ..fleet(ACME)
    };
    let changed = save(&service.channel, changed).await.unwrap();
    assert_eq!(
        (changed.title.as_str(), changed.email.as_str()),
        ("Acme Cars", "")
    );
    assert_eq!(changed.create_time, created.create_time);
    save(&service.channel, fleet("fleets/a1")).await.unwrap();
    let mut fleets = FleetServiceClient::new(service.channel.clone());
    let listed = fleets.list_fleets(ListFleetsRequest {}).await.unwrap();
    let names = listed.into_inner().fleets.into_iter().map(|it| it.name);
    assert_eq!(names.collect::<Vec<_>>(), ["fleets/a1", ACME]);
}

#[tokio::test]
async fn an_invalid_fleet_is_refused_with_the_name_of_the_field() {
    let service = TestService::start().await;
    for (field, invalid) in [
        ("fleet.name", fleet("fleets/Acme Taxi")),
        (
            "fleet.title",
            Fleet {
                title: " ".into(),
                ..fleet(ACME)
            },
        ),
        (
            "fleet.email",
            Fleet {
                email: "office".into(),
                ..fleet(ACME)
            },
        ),
        (
            "fleet.phone",
            Fleet {
                phone: "0123".into(),
                ..fleet(ACME)
            },
        ),
        (
            "fleet.address",
            Fleet {
                address: "a\nb".into(),
                ..fleet(ACME)
            },
        ),
        (
            "fleet.tax_id",
            Fleet {
                tax_id: "7".repeat(41),
                ..fleet(ACME)
            },
        ),
        (
            "fleet.max_commission_bp",
            Fleet {
                max_commission_bp: 10_001,
                ..fleet(ACME)
            },
        ),
    ] {
        let refused = save(&service.channel, invalid).await.unwrap_err();
        assert_eq!(refused.code(), Code::InvalidArgument);
        assert!(refused.message().starts_with(field), "{refused:?}");
    }
}

#[tokio::test]
async fn there_can_be_a_thousand_fleets() {
    let service = TestService::start().await;
    let pg = service.db.connect().await;
    sqlx::query(
        "INSERT INTO fleets SELECT 'f' || n, 'x', '', '', '', '', false, 0, now() FROM generate_series(1, 1000) n",
    )
    .execute(pg.pool())
    .await
    .unwrap();
    let limited = ("FLEETS_LIMITED".to_owned(), Code::FailedPrecondition);
    let one_more = save(&service.channel, fleet(ACME)).await;
    assert_eq!(refusal(one_more), limited);
    save(&service.channel, fleet("fleets/f7")).await.unwrap();
}

#[tokio::test]
async fn drivers_are_imported_into_a_fleet_and_move_to_another_one() {
    let service = TestService::start().await;
    let mut drivers = DriverServiceClient::new(service.channel.clone());
    let mut fleets = FleetServiceClient::new(service.channel.clone());
    let import = |fleet: &str| ImportDriversRequest {
        request_id: Uuid::new_v4().to_string(),
        fleet: fleet.to_owned(),
        drivers: vec![NewDriver {
            phone: "+14155550177".into(),
            first_name: "Li".into(),
            documents: vec![Document {
                kind: "insurance".into(),
                number: "7".into(),
                ..Document::default()
            }],
            ..NewDriver::default()
        }],
    };
    let unknown = drivers.import_drivers(import(ACME)).await;
    assert_eq!(refusal(unknown), not_found());
    for name in [ACME, "fleets/other"] {
        save(&service.channel, fleet(name)).await.unwrap();
    }
    let imported = drivers.import_drivers(import(ACME)).await.unwrap();
    let driver = imported.into_inner().drivers.remove(0).driver.unwrap();
    assert_eq!(driver.fleet, ACME);

    let mut listed = async |fleet: &str| {
        let request = ListDriversRequest {
            fleet: fleet.to_owned(),
            ..ListDriversRequest::default()
        };
        let page = drivers.list_drivers(request).await.unwrap();
        page.into_inner().drivers.len()
    };
    assert_eq!((listed(ACME).await, listed("fleets/other").await), (1, 0));
    let mut move_to = async |driver: &str, fleet: &str| {
        let driver = driver.to_owned();
        let fleet = fleet.to_owned();
        fleets
            .move_driver(MoveDriverRequest { driver, fleet })
            .await
    };
    for _ in 0..2 {
        move_to(&driver.name, "fleets/other").await.unwrap();
    }
    assert_eq!((listed(ACME).await, listed("fleets/other").await), (0, 1));
    assert_eq!(
        refusal(move_to(&driver.name, "fleets/x").await),
        not_found()
    );
    let missing = format!("drivers/{}", Uuid::new_v4());
    let no_driver = ("DRIVER_NOT_FOUND".to_owned(), Code::NotFound);
    assert_eq!(refusal(move_to(&missing, ACME).await), no_driver);
    move_to(&driver.name, "").await.unwrap();
    let name = driver.name.clone();
    let now = drivers.get_driver(GetDriverRequest { name }).await.unwrap();
    assert_eq!(now.into_inner().driver.unwrap().fleet, "");

    // One event for the import and for each real move.
    let pg = service.db.connect().await;
    let events: i64 = sqlx::query_scalar(
        "SELECT count(*) FROM outbox WHERE kind = 'hexcab.identity.v1.DriverMoved'",
    )
    .fetch_one(pg.pool())
    .await
    .unwrap();
    assert_eq!(events, 3);
}

#[tokio::test]
async fn the_name_of_an_operator_says_for_which_fleet_they_work() {
    let mut office = Office::start().await;
    let to_acme = || InviteOperatorRequest {
        fleet: ACME.to_owned(),
        ..invitation(ANA)
    };
    let unknown = office.client.invite_operator(to_acme()).await;
    assert_eq!(refusal(unknown), not_found());
    save(&office.service.channel, fleet(ACME)).await.unwrap();
    let link = office
        .client
        .invite_operator(to_acme())
        .await
        .unwrap()
        .into_inner()
        .link_secret;
    let ana = office.set_up(office.enrolment(&link)).await.unwrap();
    let tokens = ana.tokens.clone().unwrap();
    let user = format!("{ACME}/roles/administrator/{}", ana.operator);
    let claims = office.service.verifier.verify_user(&tokens.access_token);
    assert_eq!(claims.unwrap().sub, user);

    let mut sessions = SessionServiceClient::new(office.service.channel.clone());
    let request = FindBrowserSessionRequest {
        browser_secret: tokens.browser_secret,
    };
    let found = sessions.find_browser_session(request).await.unwrap();
    assert_eq!(found.into_inner().account, user);
    let name = ana.session.clone();
    let session = sessions
        .get_session(GetSessionRequest { name })
        .await
        .unwrap()
        .into_inner();
    assert_eq!(session.account, ana.operator);
    assert_eq!(
        (session.fleet.as_str(), session.fleet_title.as_str()),
        (ACME, "Acme Taxi")
    );

    // A new link for a lost phone does not make her an operator of the house.
    office.next_code();
    let link = office.invite(ANA).await.unwrap();
    office.set_up(office.enrolment(&link)).await.unwrap();
    let request = ListOperatorsRequest::default();
    let listed = office.client.list_operators(request).await.unwrap();
    assert_eq!(listed.into_inner().operators[0].fleet, ACME);
}

#[tokio::test]
async fn a_caller_that_does_not_know_fleets_finds_no_key_of_a_fleet() {
    let service = TestService::start().await;
    let mut keys = ApiKeyServiceClient::new(service.channel.clone());
    let new = CreateApiKeyRequest {
        request_id: Uuid::new_v4().to_string(),
        created_by: format!("operators/{}", Uuid::new_v4()),
        title: "phone system".into(),
        scopes: vec!["trips:write".into()],
        fleet: ACME.to_owned(),
        customers: Vec::new(),
    };
    assert_eq!(refusal(keys.create_api_key(new.clone()).await), not_found());
    save(&service.channel, fleet(ACME)).await.unwrap();
    let secret = keys.create_api_key(new).await.unwrap().into_inner().secret;
    let found = keys
        .find_api_key(FindApiKeyRequest { secret })
        .await
        .unwrap()
        .into_inner();
    assert_eq!(found.key, None);
    assert_eq!(found.fleet_key.unwrap().fleet, ACME);
}

#[tokio::test]
async fn the_database_refuses_invalid_fleets() {
    let mut service = TestService::start().await;
    service.sign_in(crate::test_service::PHONE).await;
    save(&service.channel, fleet(ACME)).await.unwrap();
    let pg = service.db.connect().await;
    let key = "INSERT INTO api_keys (key_id, request_id, title, scopes, secret_hash, created_by, create_time, fleet) \
         VALUES (gen_random_uuid(), gen_random_uuid(), 'x', '{trips:read}', '\\x07', gen_random_uuid(), now(), 'acme')";
    sqlx::query(key).execute(pg.pool()).await.unwrap();
    for (sql, guard) in [
        ("UPDATE fleets SET fleet = 'Acme'", "fleets_name_is_a_slug"),
        (
            "UPDATE fleets SET max_commission_bp = 10001",
            "fleets_commission_is_a_part",
        ),
        (
            "UPDATE accounts SET fleet = 'acme'",
            "accounts_riders_have_no_fleet",
        ),
        (
            "UPDATE accounts SET fleet = 'x', role = 'DRIVER'",
            "accounts_fleet_known",
        ),
        (
            "UPDATE api_keys SET fleet = NULL",
            "api_keys_keep_their_fleet",
        ),
        (
            "INSERT INTO operator_links (link_id, request_id, create_time, expire_time, fleet) \
             VALUES (gen_random_uuid(), gen_random_uuid(), now(), now(), 'x')",
            "operator_links_fleet_known",
        ),
    ] {
        assert_eq!(refused_by(&pg, sql).await, guard, "{sql}");
    }
}
