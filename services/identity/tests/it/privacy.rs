//! People and operators export and erase accounts, and other services get events about it.

use hexcab_chassis::client::Channel;
use hexcab_identity::{database::Database, privacy::store::PrivacyStore};
use hexcab_proto::identity::v1::{
    EraseAccountRequest, EraseAccountResponse, ExportAccountRequest, ExportAccountResponse,
    FindAccountsRequest, ListMembersRequest, Member, Role, SaveMembersRequest,
    orderer_service_client::OrdererServiceClient, privacy_service_client::PrivacyServiceClient,
};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    customers::clinic,
    drivers::{Fleet, OPERATOR, application, new_id},
    test_service::{
        PHONE, TestService, code_request, code_wrong, erase_request, refusal, session_ended, wrong,
    },
};

type Client = PrivacyServiceClient<Channel>;

pub fn export_request(account: &str) -> ExportAccountRequest {
    ExportAccountRequest {
        request_id: Uuid::new_v4().to_string(),
        account: account.to_owned(),
        operator: String::new(),
    }
}

async fn export(
    client: &mut Client,
    request: ExportAccountRequest,
) -> Result<ExportAccountResponse, Status> {
    Ok(client.export_account(request).await?.into_inner())
}

async fn erase(
    client: &mut Client,
    request: EraseAccountRequest,
) -> Result<EraseAccountResponse, Status> {
    Ok(client.erase_account(request).await?.into_inner())
}

async fn accounts(client: &mut Client) -> Vec<String> {
    let phone = PHONE.to_owned();
    let found = client.find_accounts(FindAccountsRequest { phone }).await;
    found.unwrap().into_inner().accounts
}

/// The kinds and subjects of all events, in order.
async fn events(service: &TestService) -> Vec<(String, String)> {
    let pg = service.db.connect().await;
    let events = "SELECT kind, subject, payload FROM outbox ORDER BY seq";
    let events: Vec<(String, String, Vec<u8>)> =
        sqlx::query_as(events).fetch_all(pg.pool()).await.unwrap();
    for (kind, _, payload) in &events {
        let text = String::from_utf8_lossy(payload);
        let is_personal = ["4155550100", "Ana", "7ABC123"].map(|data| text.contains(data));
        assert_eq!(is_personal, [false; 3], "{kind}");
    }
    let short = |kind: String| kind.replace("hexcab.identity.v1.", "");
    events
        .into_iter()
        .map(|(kind, subject, _)| (short(kind), subject))
        .collect()
}

#[tokio::test]
async fn a_driver_exports_and_erases_their_account_and_signs_up_again() {
    let mut fleet = Fleet::start().await;
    let mut client = Client::new(fleet.service.channel.clone());
    let account = fleet.sign_in(PHONE).await;
    fleet.submit(application(&account)).await.unwrap();
    let has = export(&mut client, export_request(&account)).await.unwrap();
    assert_eq!(has.phone, PHONE);
    assert_eq!((has.sessions.len(), has.codes.len()), (1, 1));
    assert_eq!(has.codes[0].address, "192.0.2.1");
    let driver = has.driver.unwrap();
    assert_eq!(
        (driver.first_name.as_str(), driver.vehicles.len()),
        ("Ana", 1)
    );

    let mut request = code_request(PHONE);
    request.role = Role::Driver.into();
    fleet.service.send_code(request).await.unwrap();
    let code = fleet.service.sms.messages().last().unwrap().code();
    let with_code = |code: &str| EraseAccountRequest {
        request_id: Uuid::new_v4().to_string(),
        account: account.clone(),
        code: code.to_owned(),
        ..EraseAccountRequest::default()
    };
    let refused = erase(&mut client, with_code(wrong(&code))).await;
    assert_eq!(refusal(refused), code_wrong());
    let request = with_code(&code);
    let erased = erase(&mut client, request.clone()).await.unwrap();
    fleet.service.pass(60);
    // The answer was lost, and the request arrives again.
    assert_eq!(erase(&mut client, request).await.unwrap(), erased);

    assert_eq!(accounts(&mut client).await, Vec::<String>::new());
    let left = export(&mut client, export_request(&account)).await.unwrap();
    assert_eq!(left, ExportAccountResponse::default());
    // An access token that has not expired cannot be used to drive.
    let gone = fleet.driver(&account).await.unwrap();
    assert_eq!(gone.obstacles[0].reason, "DRIVER_NOT_APPLIED");
    assert_eq!(gone.phone, "");
    // The codes of the old account do not belong to the new one.
    fleet.service.pass(1_800);
    let again = fleet.sign_in(PHONE).await;
    assert_ne!(again, account);
    assert_eq!(accounts(&mut client).await, std::slice::from_ref(&again));
    let has = export(&mut client, export_request(&again)).await.unwrap();
    assert_eq!((has.sessions.len(), has.codes.len()), (1, 1));
    assert_eq!(has.driver, None);

    let expected = [
        ("AccountCreated", &account),
        ("DriverSubmitted", &account),
        ("AccountErased", &account),
        ("AccountCreated", &again),
    ]
    .map(|(kind, account)| (kind.to_owned(), account.clone()));
    assert_eq!(events(&fleet.service).await, expected);
}

#[tokio::test]
async fn an_operator_erases_a_rider_and_the_event_is_repeated() {
    let mut service = TestService::start().await;
    let mut client = Client::new(service.channel.clone());
    let rider = service.sign_in(PHONE).await;
    let request = erase_request(&rider.account);
    erase(&mut client, request).await.unwrap();
    let token = rider.tokens.unwrap().refresh_token;
    assert_eq!(refusal(service.refresh(&token).await), session_ended());

    let pg = service.db.connect().await;
    let now = service.clock.now();
    let store = PrivacyStore::new(Database::new(pg));
    for (hours, times) in [(0, 1), (1, 2), (2, 2), (25, 3), (800, 4), (9_000, 4)] {
        let later = now + chrono::TimeDelta::hours(hours);
        store.repeat_erasures(later).await.unwrap();
        let erased = ("AccountErased".to_owned(), rider.account.clone());
        let events = events(&service).await;
        let published = events.iter().filter(|event| **event == erased);
        assert_eq!(published.count(), times, "after {hours} hours");
    }
}

#[tokio::test]
async fn the_id_of_a_driver_erases_nobody_as_a_rider() {
    let mut fleet = Fleet::start().await;
    let mut client = Client::new(fleet.service.channel.clone());
    let driver = fleet.sign_in(PHONE).await;
    fleet.submit(application(&driver)).await.unwrap();
    let request = EraseAccountRequest {
        request_id: Uuid::new_v4().to_string(),
        account: driver.replace("drivers/", "riders/"),
        operator: OPERATOR.to_owned(),
        ..EraseAccountRequest::default()
    };
    let invalid = ("FIELD_INVALID".to_owned(), Code::InvalidArgument);
    assert_eq!(refusal(erase(&mut client, request).await), invalid);
    assert_eq!(accounts(&mut client).await, std::slice::from_ref(&driver));
    assert_eq!(fleet.driver(&driver).await.unwrap().first_name, "Ana");
}

#[tokio::test]
async fn a_person_can_start_three_exports_a_day_and_an_operator_more() {
    let service = TestService::start().await;
    let mut client = Client::new(service.channel.clone());
    // The token of this rider comes from another sign-in service.
    let rider = format!("riders/{}", Uuid::new_v4());
    let first = export_request(&rider);
    for request in [
        first.clone(),
        first,
        export_request(&rider),
        export_request(&rider),
    ] {
        let has = export(&mut client, request).await.unwrap();
        assert_eq!(has, ExportAccountResponse::default());
    }
    let limited = ("EXPORTS_LIMITED".to_owned(), Code::ResourceExhausted);
    let refused = export(&mut client, export_request(&rider)).await;
    assert_eq!(refusal(refused), limited);
    let by_operator = ExportAccountRequest {
        operator: OPERATOR.to_owned(),
        ..export_request(&rider)
    };
    export(&mut client, by_operator).await.unwrap();
    service.pass(24 * 3_600);
    export(&mut client, export_request(&rider)).await.unwrap();
}

#[tokio::test]
async fn an_erasure_deletes_the_members_with_the_confirmed_addresses_of_the_rider() {
    let mut service = TestService::start().await;
    let rider = service.sign_in(PHONE).await.account;
    let customer = service
        .save_customer(&new_id(), clinic("Bay"))
        .await
        .unwrap();
    let member = |contact: &str| Member {
        contact: contact.to_owned(),
        ..Member::default()
    };
    let contacts = [
        PHONE,
        "ana@example.com",
        "Ana@Example.org",
        "ben@example.com",
    ];
    let save = SaveMembersRequest {
        request_id: new_id(),
        customer: customer.name.clone(),
        members: contacts.map(member).into(),
    };
    let mut orderers = OrdererServiceClient::new(service.channel.clone());
    orderers.save_members(save).await.unwrap();
    let mut members = async || {
        let request = ListMembersRequest {
            customer: customer.name.clone(),
            ..ListMembersRequest::default()
        };
        orderers
            .list_members(request)
            .await
            .unwrap()
            .into_inner()
            .members
    };

    let mut client = Client::new(service.channel.clone());
    let with_wrong_code = EraseAccountRequest {
        request_id: new_id(),
        account: rider,
        code: "000000".to_owned(),
        confirmed_emails: vec![contacts[1].to_owned(), contacts[2].to_owned()],
        ..EraseAccountRequest::default()
    };
    let refused = erase(&mut client, with_wrong_code.clone()).await;
    assert_eq!(refusal(refused), code_wrong());
    assert_eq!(members().await.len(), contacts.len());

    let by_operator = EraseAccountRequest {
        request_id: new_id(),
        operator: OPERATOR.to_owned(),
        ..with_wrong_code
    };
    assert!(
        erase(&mut client, by_operator)
            .await
            .unwrap()
            .email_members_erased
    );
    let left = members().await;
    assert_eq!((left.len(), &*left[0].contact), (1, "ben@example.com"));
}
