//! The phone numbers of accounts: other services find them, and their owners and operators change
//! them.

use hexcab_chassis::client::Channel;
use hexcab_proto::identity::v1::{
    AddRiderRequest, ChangePhoneRequest, ExportAccountRequest, FindAccountsRequest,
    GetContactRequest, GetRidersRequest, contact_service_client::ContactServiceClient,
    privacy_service_client::PrivacyServiceClient, rider_service_client::RiderServiceClient,
};
use hexcab_types::{OperatorId, RiderId};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    drivers::{Fleet, application},
    office::Office,
    test_service::{PHONE, TestService, code_wrong, refusal, session_ended, wrong},
};

type Client = ContactServiceClient<Channel>;

const NEW: &str = "+14155550123";

fn operator() -> String {
    OperatorId::from(Uuid::new_v4()).name()
}

fn contact_not_found() -> (String, Code) {
    ("CONTACT_NOT_FOUND".to_owned(), Code::NotFound)
}

fn phone_taken() -> (String, Code) {
    ("PHONE_TAKEN".to_owned(), Code::FailedPrecondition)
}

async fn phone(client: &mut Client, account: &str) -> Result<String, Status> {
    let account = account.to_owned();
    let found = client.get_contact(GetContactRequest { account }).await?;
    Ok(found.into_inner().phone)
}

async fn change(client: &mut Client, request: ChangePhoneRequest) -> Result<String, Status> {
    Ok(client.change_phone(request).await?.into_inner().phone)
}

fn for_account(account: &str, phone: &str) -> ChangePhoneRequest {
    ChangePhoneRequest {
        request_id: Uuid::new_v4().to_string(),
        account: account.to_owned(),
        phone: phone.to_owned(),
        operator: operator(),
        ..ChangePhoneRequest::default()
    }
}

fn of_owner(account: &str, code: &str, session: &str) -> ChangePhoneRequest {
    ChangePhoneRequest {
        request_id: Uuid::new_v4().to_string(),
        account: account.to_owned(),
        phone: "+1 (415) 555-0123".to_owned(),
        code: code.to_owned(),
        session: session.to_owned(),
        operator: String::new(),
    }
}

/// The numbers that have got a message about a change.
fn told(service: &TestService) -> Vec<String> {
    let notices = service
        .sms
        .messages()
        .into_iter()
        .map(|message| message.json())
        .filter(|message| message["data"]["kind"] == "PHONE_CHANGED");
    notices
        .map(|notice| {
            assert_eq!(notice["type"], "message.sms");
            notice["data"]["phone"].as_str().unwrap().to_owned()
        })
        .collect()
}

#[tokio::test]
async fn the_number_of_an_account_is_known_until_it_is_erased() {
    let mut service = TestService::start().await;
    let account = service.sign_in(PHONE).await.account;
    let mut contacts = Client::new(service.channel.clone());
    assert_eq!(phone(&mut contacts, &account).await.unwrap(), PHONE);

    // The id of a rider is no driver.
    let driver = account.replace("riders/", "drivers/");
    let refused = phone(&mut contacts, &driver).await;
    assert_eq!(refusal(refused), contact_not_found());

    service.erase(&account).await;
    for refused in [
        phone(&mut contacts, &account).await,
        change(&mut contacts, for_account(&account, NEW)).await,
    ] {
        assert_eq!(refusal(refused), contact_not_found());
    }
}

#[tokio::test]
async fn a_rider_moves_to_a_new_number_with_the_code_that_was_sent_to_it() {
    let mut service = TestService::start().await;
    let mut contacts = Client::new(service.channel.clone());
    let old_phone = service.sign_in(PHONE).await;
    let new_phone = service.sign_in(PHONE).await;
    let account = &new_phone.account;
    let session = &new_phone.session;

    // A code that was sent to the old number proves nothing about the new one.
    let code_of_old = service.code(PHONE).await;
    let code = service.code(NEW).await;
    for code in [&code_of_old, wrong(&code)] {
        let refused = change(&mut contacts, of_owner(account, code, session)).await;
        assert_eq!(refusal(refused), code_wrong());
    }
    let request = of_owner(account, &code, session);
    for _ in 0..2 {
        // The answer was lost, and the request arrives again.
        let changed = change(&mut contacts, request.clone()).await;
        assert_eq!(changed.unwrap(), NEW);
    }
    assert_eq!(phone(&mut contacts, account).await.unwrap(), NEW);
    assert_eq!(told(&service), [PHONE]);

    // The old phone may have been sold.
    let old = old_phone.tokens.unwrap().refresh_token;
    assert_eq!(refusal(service.refresh(&old).await), session_ended());
    let new = new_phone.tokens.unwrap().refresh_token;
    service.refresh(&new).await.unwrap();

    // An operator sets the number back, and the code has no effect any more.
    let back = change(&mut contacts, for_account(account, PHONE)).await;
    back.unwrap();
    assert_eq!(refusal(change(&mut contacts, request).await), code_wrong());
    assert_eq!(phone(&mut contacts, account).await.unwrap(), PHONE);
}

#[tokio::test]
async fn five_wrong_codes_end_the_code_for_a_new_number() {
    let mut service = TestService::start().await;
    let mut contacts = Client::new(service.channel.clone());
    let rider = service.sign_in(PHONE).await;
    let code = service.code(NEW).await;
    let mut all = vec![wrong(&code); 5];
    all.push(&code);
    for entered in all {
        let refused = change(
            &mut contacts,
            of_owner(&rider.account, entered, &rider.session),
        );
        assert_eq!(refusal(refused.await), code_wrong());
    }
}

#[tokio::test]
async fn only_who_has_the_code_learns_that_a_number_is_taken() {
    let mut service = TestService::start().await;
    let mut contacts = Client::new(service.channel.clone());
    // An operator has created this caller.
    let caller = RiderId::from(Uuid::new_v4()).name();
    let add = AddRiderRequest {
        request_id: Uuid::new_v4().to_string(),
        phone: NEW.to_owned(),
        full_name: "Ana Silva".to_owned(),
        new_rider: caller.clone(),
    };
    let mut riders = RiderServiceClient::new(service.channel.clone());
    riders.add_rider(add).await.unwrap();
    let rider = service.sign_in(PHONE).await;
    let code = service.code(NEW).await;
    for (entered, expected) in [(wrong(&code), code_wrong()), (&code, phone_taken())] {
        let refused = change(
            &mut contacts,
            of_owner(&rider.account, entered, &rider.session),
        );
        assert_eq!(refusal(refused.await), expected);
    }
    let refused = change(&mut contacts, for_account(&rider.account, NEW)).await;
    assert_eq!(refusal(refused), phone_taken());
    assert_eq!(phone(&mut contacts, &caller).await.unwrap(), NEW);
    assert_eq!(phone(&mut contacts, &rider.account).await.unwrap(), PHONE);
}

#[tokio::test]
async fn a_number_that_belongs_to_another_person_does_not_open_the_old_account() {
    let mut fleet = Fleet::start().await;
    let mut contacts = Client::new(fleet.service.channel.clone());
    let mut privacy = PrivacyServiceClient::new(fleet.service.channel.clone());
    let old = fleet.sign_in(PHONE).await;
    fleet.submit(application(&old)).await.unwrap();
    let request = for_account(&old, "");
    for _ in 0..2 {
        let taken = change(&mut contacts, request.clone()).await;
        assert_eq!(taken.unwrap(), "");
    }
    // The other person must learn nothing about the account.
    assert_eq!(told(&fleet.service), Vec::<String>::new());
    assert_eq!(
        refusal(phone(&mut contacts, &old).await),
        contact_not_found()
    );
    assert_eq!(fleet.service.sessions(&old).await, []);
    let kept = fleet.driver(&old).await.unwrap();
    assert_eq!((kept.phone.as_str(), kept.first_name.as_str()), ("", "Ana"));

    let new = fleet.sign_in(PHONE).await;
    assert_ne!(new, old);
    let find = FindAccountsRequest {
        phone: PHONE.to_owned(),
    };
    let found = privacy.find_accounts(find).await.unwrap().into_inner();
    assert_eq!(
        (found.accounts, found.earlier_accounts),
        (vec![new], vec![old.clone()])
    );

    // The owner calls, and tells their new number.
    change(&mut contacts, for_account(&old, NEW)).await.unwrap();
    assert_eq!(fleet.sign_in(NEW).await, old);
    let export = ExportAccountRequest {
        request_id: Uuid::new_v4().to_string(),
        account: old,
        operator: operator(),
    };
    let has = privacy.export_account(export).await.unwrap().into_inner();
    assert_eq!((has.phone.as_str(), has.earlier_phones.len()), (NEW, 1));
    assert_eq!(has.earlier_phones[0].phone, PHONE);
}

#[tokio::test]
async fn a_caller_is_known_by_their_new_number() {
    let mut service = TestService::start().await;
    let mut contacts = Client::new(service.channel.clone());
    let mut riders = RiderServiceClient::new(service.channel.clone());
    let mut add = async |phone: &str, full_name: &str| {
        let request = AddRiderRequest {
            request_id: Uuid::new_v4().to_string(),
            phone: phone.to_owned(),
            full_name: full_name.to_owned(),
            new_rider: RiderId::from(Uuid::new_v4()).name(),
        };
        let added = riders.add_rider(request).await.unwrap().into_inner();
        added.rider.unwrap()
    };
    let ana = add(PHONE, "Ana Silva").await;
    change(&mut contacts, for_account(&ana.name, NEW))
        .await
        .unwrap();
    let known = add(NEW, "").await;
    assert_eq!(
        (&known.name, known.full_name.as_str()),
        (&ana.name, "Ana Silva")
    );
    let other = add(PHONE, "").await;
    assert_ne!(other.name, ana.name);

    // Without a number, riders still have a name in lists of trips.
    change(&mut contacts, for_account(&ana.name, ""))
        .await
        .unwrap();
    let names = vec![ana.name];
    let listed = riders.get_riders(GetRidersRequest { names }).await.unwrap();
    let rider = listed.into_inner().riders.remove(0);
    assert_eq!(
        (rider.phone.as_str(), rider.full_name.as_str()),
        ("", "Ana Silva")
    );
    assert!(service.sign_in(NEW).await.created);
}

#[tokio::test]
async fn a_number_that_a_partner_fleet_has_changed_is_known_until_the_house_changes_it() {
    let mut office = Office::start().await;
    let account = office.service.sign_in(PHONE).await.account;
    let (_, ana) = office.add_ana().await;
    let pg = office.service.db.connect().await;
    let fleet = "INSERT INTO fleets VALUES ('acme', 'Acme Taxi', '', '', '', '', false, 0, now())";
    sqlx::query(fleet).execute(pg.pool()).await.unwrap();
    let join = "UPDATE accounts SET fleet = 'acme' WHERE role = 'OPERATOR'";
    sqlx::query(join).execute(pg.pool()).await.unwrap();

    let mut contacts = Client::new(office.service.channel.clone());
    let by_fleet = ChangePhoneRequest {
        operator: ana.operator,
        ..for_account(&account, NEW)
    };
    for (request, is_doubted) in [(by_fleet, true), (for_account(&account, PHONE), false)] {
        change(&mut contacts, request).await.unwrap();
        let request = GetContactRequest {
            account: account.clone(),
        };
        let found = contacts.get_contact(request).await.unwrap().into_inner();
        assert_eq!(found.fleet_change_time.is_some(), is_doubted, "{found:?}");
    }
}
