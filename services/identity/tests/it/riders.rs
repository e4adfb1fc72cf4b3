//! Operators find and create riders who order by phone.

use std::collections::BTreeSet;

use hexcab_chassis::client::Channel;
use hexcab_proto::identity::v1::{
    AddRiderRequest, CreateDeskRequest, Desk, FindRiderRequest, FindRiderResponse,
    GetRidersRequest, RenameRiderRequest, SignInRequest,
    orderer_service_client::OrdererServiceClient, privacy_service_client::PrivacyServiceClient,
    rider_service_client::RiderServiceClient,
};
use hexcab_types::RiderId;
use tonic::Code;
use uuid::Uuid;

use crate::{
    customers::clinic,
    privacy::export_request,
    test_service::{PHONE, TestService, code_request_of, refusal, sign_in_request},
};

const MIGRATE_AGAIN: &str = concat!(
    "DROP TABLE rider_id_times;\n",
    include_str!("../../migrations/0325_rider_id_times.sql")
);

fn add_request(phone: &str, full_name: &str) -> AddRiderRequest {
    AddRiderRequest {
        request_id: Uuid::new_v4().to_string(),
        phone: phone.to_owned(),
        full_name: full_name.to_owned(),
        new_rider: RiderId::from(Uuid::new_v4()).name(),
    }
}

fn rider_client(service: &TestService) -> RiderServiceClient<Channel> {
    RiderServiceClient::new(service.channel.clone())
}

async fn find(service: &TestService, phone: &str) -> FindRiderResponse {
    let request = FindRiderRequest {
        phone: phone.to_owned(),
    };
    let found = rider_client(service).find_rider(request).await;
    found.unwrap().into_inner()
}

#[tokio::test]
async fn a_caller_gets_one_account_and_can_sign_in_to_it() {
    let mut service = TestService::start().await;
    let found = find(&service, "+1 (415) 555-0100").await;
    assert_eq!(found.phone, PHONE);
    assert_eq!(found.rider, None);

    let mut client = rider_client(&service);
    let first = add_request(PHONE, " Ana Silva ");
    let added = client.add_rider(first.clone()).await.unwrap().into_inner();
    let rider = added.rider.unwrap();
    assert_eq!(rider.name, first.new_rider);
    assert_eq!(rider.full_name, "Ana Silva");
    // Without a name, the known one stays. The account keeps its id.
    let again = client.add_rider(add_request(PHONE, "")).await.unwrap();
    assert_eq!(again.into_inner().rider.as_ref(), Some(&rider));
    let taken = AddRiderRequest {
        new_rider: rider.name.clone(),
        ..add_request("+14155550101", "")
    };
    let used = ("RIDER_ID_USED".to_owned(), Code::FailedPrecondition);
    assert_eq!(refusal(client.add_rider(taken.clone()).await), used);
    let invalid = client.add_rider(add_request("555 0100", "")).await;
    assert_eq!(refusal(invalid).0, "PHONE_INVALID");

    service.pass(60);
    let signed_in = service.sign_in(PHONE).await;
    assert_eq!(
        (signed_in.account.as_str(), signed_in.created),
        (rider.name.as_str(), false)
    );
    let export = export_request(&rider.name);
    let mut privacy = PrivacyServiceClient::new(service.channel.clone());
    let export = privacy.export_account(export).await.unwrap().into_inner();
    assert_eq!(export.full_name, "Ana Silva");

    let names = vec![rider.name.clone(), taken.new_rider.clone()];
    let mut listed = async || {
        let names = names.clone();
        let listed = client.get_riders(GetRidersRequest { names }).await;
        listed.unwrap().into_inner().riders
    };
    assert_eq!(listed().await, std::slice::from_ref(&rider));
    let rename = async |name: &str, full_name: &str| {
        let request = RenameRiderRequest {
            request_id: Uuid::new_v4().to_string(),
            name: name.to_owned(),
            full_name: full_name.to_owned(),
        };
        let renamed = rider_client(&service).rename_rider(request).await;
        renamed.map(|renamed| renamed.into_inner().rider.unwrap().full_name)
    };
    assert_eq!(
        rename(&rider.name, " Ana Souza").await.unwrap(),
        "Ana Souza"
    );
    assert_eq!(rename(&rider.name, "").await.unwrap(), "");
    let unknown = RiderId::from(Uuid::new_v4()).name();
    let unknown = refusal(rename(&unknown, "Li").await);
    assert_eq!(unknown.0, "CONTACT_NOT_FOUND");

    // The trips of an erased account have its id, so nobody gets it again.
    service.erase(&rider.name).await;
    assert!(listed().await.is_empty());
    assert_eq!(refusal(client.add_rider(first).await), used);
}

#[tokio::test]
async fn no_account_gets_the_id_of_a_desk() {
    let service = TestService::start().await;
    let id = Uuid::new_v4().to_string();
    let customer = service.save_customer(&id, clinic("Clinic")).await.unwrap();
    let request = CreateDeskRequest {
        request_id: Uuid::new_v4().to_string(),
        customer: customer.name,
        desk: Some(Desk {
            title: "Reception".into(),
            ..Desk::default()
        }),
    };
    let mut orderers = OrdererServiceClient::new(service.channel.clone());
    let created = orderers.create_desk(request).await.unwrap();
    let desk = created.into_inner().desk.unwrap();
    let (_, desk_id) = desk.name.rsplit_once('/').unwrap();
    let request = AddRiderRequest {
        new_rider: format!("riders/{desk_id}"),
        ..add_request(PHONE, "")
    };
    let mut riders = rider_client(&service);
    assert_eq!(refusal(riders.add_rider(request).await).0, "RIDER_ID_USED");
}

async fn new_rider(service: &TestService, phone: &str) -> String {
    find(service, phone).await.new_rider
}

fn version(rider: &str) -> usize {
    RiderId::from_name(rider).unwrap().uuid().get_version_num()
}

#[tokio::test]
async fn a_number_without_an_account_keeps_one_id_in_the_form_of_other_riders() {
    let mut service = TestService::start().await;
    let first = new_rider(&service, PHONE).await;
    assert_eq!(new_rider(&service, "+1 (415) 555-0100").await, first);
    assert_ne!(new_rider(&service, "+14155550101").await, first);
    let signed_up = service.sign_in("+14155550101").await.account;
    assert_eq!([version(&first), version(&signed_up)], [8, 8]);

    let mut riders = rider_client(&service);
    let add = |new_rider: &str| AddRiderRequest {
        new_rider: new_rider.to_owned(),
        ..add_request(PHONE, "")
    };
    riders.add_rider(add(&first)).await.unwrap();
    assert_eq!(new_rider(&service, PHONE).await, "");

    service.erase(&first).await;
    let second = new_rider(&service, PHONE).await;
    assert_ne!(second, first);
    let added = riders.add_rider(add(&second)).await.unwrap().into_inner();
    assert_eq!(added.rider.unwrap().name, second);
}

#[tokio::test]
async fn unknown_numbers_imitate_the_ids_of_riders_from_before_the_migration() {
    let service = TestService::start().await;
    let pg = service.db.connect().await;
    sqlx::query("INSERT INTO accounts VALUES ($1, 'RIDER', '+14155550099', now())")
        .bind(Uuid::now_v7())
        .execute(pg.pool())
        .await
        .unwrap();
    sqlx::raw_sql(MIGRATE_AGAIN)
        .execute(pg.pool())
        .await
        .unwrap();
    let mut versions = BTreeSet::new();
    for number in 100..150 {
        let rider = new_rider(&service, &format!("+14155550{number}")).await;
        versions.insert(version(&rider));
    }
    assert_eq!(versions, BTreeSet::from([7, 8]));
}

#[tokio::test]
async fn the_query_in_the_upgrade_notes_finds_accounts_with_the_id_of_another_rider() {
    let service = TestService::start().await;
    let pg = service.db.connect().await;
    // The ids of version 7 are from 2026-01-01. The accounts are a sign-up, an order by phone, a
    // removed desk, and a rider of another sign-in service.
    let before = "INSERT INTO accounts VALUES \
        ('019b76da-a800-7000-8000-000000000001', 'RIDER', '+14155550101', '2026-01-01Z'), \
        ('019b76da-a800-8000-8000-000000000002', 'RIDER', '+14155550102', '2026-01-02Z'), \
        ('019b76da-a800-7000-8000-000000000003', 'RIDER', '+14155550103', '2026-01-02Z'), \
        ('019b76da-a800-4000-8000-000000000004', 'RIDER', '+14155550104', '2026-01-02Z')";
    let derived = "INSERT INTO accounts VALUES \
        ('019b76da-a800-7000-8000-000000000005', 'RIDER', '+14155550105', '2026-02-01Z')";
    for sql in [before, MIGRATE_AGAIN, derived] {
        sqlx::raw_sql(sql).execute(pg.pool()).await.unwrap();
    }
    let path = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../docs/operate/release-notes.md"
    );
    let page = std::fs::read_to_string(path).unwrap();
    let start = page.find("SELECT a.account_id, a.phone").unwrap();
    let (query, _) = page[start..].split_once(';').unwrap();
    let found: Vec<(Uuid, String)> = sqlx::query_as(sqlx::AssertSqlSafe(query.to_owned()))
        .fetch_all(pg.pool())
        .await
        .unwrap();
    let mut phones: Vec<String> = found.into_iter().map(|(_, phone)| phone).collect();
    phones.sort();
    assert_eq!(phones, ["+14155550103", "+14155550104"]);
}

const DAY_S: u64 = 24 * 3_600;

async fn sign_in_with(service: &mut TestService, installation: &str) -> String {
    let request = code_request_of(installation, PHONE);
    service.send_code(request).await.unwrap();
    let code = service.sms.messages().last().unwrap().code();
    let request = SignInRequest {
        installation: installation.to_owned(),
        ..sign_in_request(PHONE, &code)
    };
    service.enter(request).await.unwrap().account
}

#[tokio::test]
async fn the_new_owner_of_a_number_does_not_open_an_account_that_is_no_longer_used() {
    let mut service = TestService::start().await;
    let [first, second, third, strangers] = [(); 4].map(|()| Uuid::new_v4().to_string());
    let account = sign_in_with(&mut service, &first).await;
    service.pass(200 * DAY_S);
    assert_eq!(
        sign_in_with(&mut service, &first).await,
        account,
        "the same phone"
    );

    service.end(&account, "").await;
    service.pass(119 * DAY_S);
    assert_eq!(
        sign_in_with(&mut service, &second).await,
        account,
        "a new phone"
    );

    service.pass(100 * DAY_S);
    let mut riders = rider_client(&service);
    riders.add_rider(add_request(PHONE, "")).await.unwrap();
    service.pass(100 * DAY_S);
    assert_eq!(
        sign_in_with(&mut service, &third).await,
        account,
        "after an order by phone"
    );

    service.pass(121 * DAY_S);
    assert_ne!(sign_in_with(&mut service, &strangers).await, account);
    let names = vec![account];
    let former = riders.get_riders(GetRidersRequest { names }).await.unwrap();
    assert_eq!(
        former.into_inner().riders[0].phone,
        "",
        "the old account is kept"
    );
}
