//! Members, desks and vouchers order at a customer's cost until they lose that right.

use hexcab_chassis::client::Channel;
use hexcab_proto::{
    common::v1::{Billing, BillingField},
    identity::v1::{
        self as pb, AuthorizeOrderResponse, Member, Orderer, Voucher,
        api_key_service_client::ApiKeyServiceClient, orderer_service_client::OrdererServiceClient,
    },
};
use tonic::Status;

use crate::{
    customers::{CLINIC, clinic},
    drivers::{OPERATOR, new_id},
    test_service::{PHONE, TestService, assert_refused},
};

const EMAIL: &str = "ana@example.com";

/// The service with two customers.
struct Scene {
    service: TestService,
    customer: pb::Customer,
    other: String,
}

impl Scene {
    async fn start() -> Self {
        let service = TestService::start().await;
        let customer = service
            .save_customer(&new_id(), clinic("Bay"))
            .await
            .unwrap();
        let other = service
            .save_customer(&new_id(), clinic("Other"))
            .await
            .unwrap()
            .name;
        Self {
            service,
            customer,
            other,
        }
    }

    fn client(&self) -> OrdererServiceClient<Channel> {
        OrdererServiceClient::new(self.service.channel.clone())
    }

    async fn order(&self, orderer: &Orderer) -> Result<AuthorizeOrderResponse, Status> {
        let request = pb::AuthorizeOrderRequest {
            orderer: Some(orderer.clone()),
            city: "sf".into(),
            local_pickup_time: "2026-05-29T08:30".into(),
            pickup: Some(CLINIC),
            amount_minor: 2_000,
            fields: patient(),
            ..pb::AuthorizeOrderRequest::default()
        };
        let response = self.service.customers().authorize_order(request).await?;
        Ok(response.into_inner())
    }

    /// Checks the change of a ride. It names neither a cost centre nor the required field.
    async fn change(
        &self,
        orderer: &Orderer,
        time: &str,
        amount_minor: i64,
    ) -> Result<AuthorizeOrderResponse, Status> {
        let request = pb::AuthorizeOrderRequest {
            orderer: Some(orderer.clone()),
            city: "sf".into(),
            local_pickup_time: time.into(),
            pickup: Some(CLINIC),
            amount_minor,
            is_change: true,
            ..pb::AuthorizeOrderRequest::default()
        };
        let response = self.service.customers().authorize_order(request).await?;
        Ok(response.into_inner())
    }

    async fn cost_centre(&self, orderer: &Orderer) -> String {
        self.order(orderer)
            .await
            .unwrap()
            .billing
            .unwrap()
            .cost_centre
    }

    /// Saves members, each with a contact and a cost centre.
    async fn save_members(&self, members: &[[&str; 2]]) -> Result<(), Status> {
        let member = |[contact, cost_centre]: &[&str; 2]| Member {
            contact: (*contact).to_owned(),
            cost_centre: (*cost_centre).to_owned(),
            ..Member::default()
        };
        let request = pb::SaveMembersRequest {
            request_id: new_id(),
            customer: self.customer.name.clone(),
            members: members.iter().map(member).collect(),
        };
        self.client().save_members(request).await.map(drop)
    }

    async fn members(&self) -> Vec<Member> {
        let request = pb::ListMembersRequest {
            customer: self.customer.name.clone(),
            ..pb::ListMembersRequest::default()
        };
        self.client()
            .list_members(request)
            .await
            .unwrap()
            .into_inner()
            .members
    }

    async fn sign_in(&mut self, phone: &str) -> Orderer {
        Orderer {
            customer: self.customer.name.clone(),
            rider: self.service.sign_in(phone).await.account,
            ..Orderer::default()
        }
    }

    async fn create_voucher(&self, id: &str, voucher: Voucher) -> Result<Voucher, Status> {
        let request = pb::CreateVoucherRequest {
            request_id: id.to_owned(),
            customer: self.customer.name.clone(),
            voucher: Some(voucher),
        };
        let created = self.client().create_voucher(request).await?;
        Ok(created.into_inner().voucher.unwrap())
    }
}

fn patient() -> Vec<BillingField> {
    vec![BillingField {
        label: "Patient".into(),
        value: "P-7".into(),
    }]
}

#[tokio::test]
async fn a_member_is_known_by_their_phone_or_their_confirmed_address() {
    let mut scene = Scene::start().await;
    let ana = scene.sign_in(PHONE).await;
    assert_refused(scene.order(&ana).await, "CUSTOMER_NOT_FOUND");
    for invalid in [
        &[[PHONE, "C"]][..],
        &[["555", ""]],
        &[[PHONE, "A"], ["+1 415 555 0100", "B"]],
    ] {
        assert_refused(scene.save_members(invalid).await, "FIELD_INVALID");
    }
    scene
        .save_members(&[[PHONE, "B"], [" Ana@Example.com", "B"]])
        .await
        .unwrap();
    scene
        .save_members(&[["+1 415 555 0100", "A"]])
        .await
        .unwrap();
    scene
        .service
        .pause("SELECT customer_id FROM customers")
        .await;
    assert_refused(scene.order(&ana).await, "CUSTOMER_NOT_FOUND");
    scene.service.resume().await;
    let authorized = scene.order(&ana).await.unwrap();
    let expected = Billing {
        customer: ana.customer.clone(),
        cost_centre: "A".into(),
        fields: patient(),
        ..Billing::default()
    };
    assert_eq!(authorized.billing, Some(expected));
    assert_eq!(authorized.credit_limit_minor, Some(90_000));
    assert_eq!(
        authorized.payer.unwrap().price_terms,
        scene.customer.price_terms
    );
    let elsewhere = Orderer {
        customer: scene.other.clone(),
        ..ana.clone()
    };
    assert_refused(scene.order(&elsewhere).await, "CUSTOMER_NOT_FOUND");

    let ana = Orderer {
        confirmed_email: EMAIL.into(),
        ..ana
    };
    assert_eq!(scene.cost_centre(&ana).await, "A");
    let request = pb::ListMembershipsRequest {
        phone: String::new(),
        rider: ana.rider.clone(),
        confirmed_email: EMAIL.into(),
    };
    let listed = scene
        .service
        .customers()
        .list_memberships(request)
        .await
        .unwrap();
    let by_phone = listed.into_inner().memberships.remove(0).member.unwrap();
    assert_eq!(by_phone.contact, PHONE);
    for (customer, cost_centre) in [(&scene.other, "A"), (&scene.customer.name, "B")] {
        let request = pb::RemoveMemberRequest {
            request_id: new_id(),
            customer: customer.clone(),
            member: by_phone.name.clone(),
        };
        scene.client().remove_member(request).await.unwrap();
        assert_eq!(scene.cost_centre(&ana).await, cost_centre);
    }

    let blocked = pb::Customer {
        is_blocked: true,
        ..scene.customer.clone()
    };
    scene
        .service
        .save_customer(&new_id(), blocked)
        .await
        .unwrap();
    let request = pb::FindPayerRequest { orderer: Some(ana) };
    let found = scene.service.customers().find_payer(request).await;
    assert_refused(found, "CUSTOMER_BLOCKED");
}

#[tokio::test]
async fn the_next_owner_of_a_number_is_no_member() {
    let mut scene = Scene::start().await;
    let phones = [PHONE, "+14155550101", "+14155550102"];
    scene
        .save_members(&phones.map(|phone| [phone, "A"]))
        .await
        .unwrap();
    let erased = scene.sign_in(phones[0]).await;
    let moved = scene.sign_in(phones[1]).await;
    scene.service.erase(&erased.rider).await;
    scene.service.change_phone(&moved.rider, phones[2]).await;
    let left = scene.members().await;
    assert_eq!((left.len(), &*left[0].contact), (1, phones[2]));

    // The number counts only if the house has set it, and not a partner fleet.
    scene.order(&moved).await.unwrap();
    let pg = scene.service.db.connect().await;
    let by_fleet = sqlx::query("UPDATE accounts SET fleet_phone_time = now()");
    by_fleet.execute(pg.pool()).await.unwrap();
    assert_refused(scene.order(&moved).await, "CUSTOMER_NOT_FOUND");
}

#[tokio::test]
async fn a_desk_orders_with_its_key_until_it_is_removed() {
    let scene = Scene::start().await;
    let request = pb::CreateDeskRequest {
        request_id: new_id(),
        customer: scene.customer.name.clone(),
        desk: Some(pb::Desk {
            title: "Reception".into(),
            cost_centre: "B".into(),
            ..pb::Desk::default()
        }),
    };
    let create = async || {
        let created = scene.client().create_desk(request.clone()).await;
        created.map(tonic::Response::into_inner)
    };
    let created = create().await.unwrap();
    assert_eq!(create().await.unwrap(), created);
    let desk = created.desk.unwrap();
    let customer = scene.customer.name.clone();
    let listed = scene
        .client()
        .list_desks(pb::ListDesksRequest { customer })
        .await;
    assert_eq!(
        listed.unwrap().into_inner().desks,
        std::slice::from_ref(&desk)
    );
    let orderer = Orderer {
        desk_key: created.key,
        ..Orderer::default()
    };
    scene
        .service
        .pause("SELECT desk_id FROM customer_desks")
        .await;
    assert_refused(scene.order(&orderer).await, "DESK_NOT_FOUND");
    scene.service.resume().await;
    let billing = scene.order(&orderer).await.unwrap().billing.unwrap();
    assert_eq!((&billing.desk, &*billing.cost_centre), (&desk.name, "B"));
    let for_other = Orderer {
        customer: scene.other.clone(),
        ..orderer.clone()
    };
    assert_refused(scene.order(&for_other).await, "DESK_NOT_FOUND");

    let of_trip = Orderer {
        customer: billing.customer,
        desk: billing.desk,
        ..Orderer::default()
    };
    let changed = scene.change(&of_trip, "2026-05-29T08:30", 2_000).await;
    assert_eq!(changed.unwrap().payer.unwrap().desk.as_ref(), Some(&desk));

    let remove = pb::RemoveDeskRequest {
        request_id: new_id(),
        customer: scene.customer.name.clone(),
        desk: desk.name,
    };
    scene.client().remove_desk(remove).await.unwrap();
    assert_refused(create().await, "DESK_NOT_FOUND");
    assert_refused(scene.order(&orderer).await, "DESK_NOT_FOUND");
    assert_refused(scene.order(&of_trip).await, "DESK_NOT_FOUND");
}

#[tokio::test]
async fn a_changed_ride_keeps_to_the_limits_of_the_voucher_that_its_trip_names() {
    const IN_TIME: &str = "2026-05-29T08:30";
    let scene = Scene::start().await;
    let party = Voucher {
        title: "Party".into(),
        cost_centre: "B".into(),
        budget_minor: 50_000,
        max_ride_minor: 2_000,
        first_date: "2026-05-29".into(),
        ..Voucher::default()
    };
    let voucher = scene.create_voucher(&new_id(), party).await.unwrap().name;
    let guest = Orderer {
        customer: scene.customer.name.clone(),
        voucher: voucher.clone(),
        ..Orderer::default()
    };
    let limits = scene.change(&guest, IN_TIME, 2_000).await.unwrap();
    assert_eq!(limits.voucher_budget_minor, 50_000);
    assert_eq!(limits.billing.unwrap().voucher, voucher);
    let of_other = Orderer {
        customer: scene.other.clone(),
        ..guest.clone()
    };
    for (orderer, time, amount_minor, reason) in [
        (&guest, IN_TIME, 2_001, "ORDER_OVER_LIMIT"),
        (&guest, "2026-05-28T08:30", 2_000, "VOUCHER_NOT_VALID"),
        (&of_other, IN_TIME, 2_000, "VOUCHER_NOT_FOUND"),
    ] {
        let changed = scene.change(orderer, time, amount_minor).await;
        assert_refused(changed, reason);
    }

    let end = pb::EndVoucherRequest {
        request_id: new_id(),
        customer: scene.customer.name.clone(),
        voucher,
    };
    scene.client().end_voucher(end).await.unwrap();
    let changed = scene.change(&guest, IN_TIME, 2_000).await;
    assert_refused(changed, "VOUCHER_NOT_FOUND");
}

#[tokio::test]
async fn a_key_bills_only_the_customers_that_it_names() {
    let scene = Scene::start().await;
    let keys = || ApiKeyServiceClient::new(scene.service.channel.clone());
    let create = async |scope: &str, customers: &[&String]| {
        let request = pb::CreateApiKeyRequest {
            request_id: new_id(),
            created_by: OPERATOR.to_owned(),
            title: "hotel".into(),
            scopes: vec![scope.to_owned()],
            customers: customers.iter().map(ToString::to_string).collect(),
            fleet: String::new(),
        };
        let created = keys().create_api_key(request).await?;
        Ok::<_, Status>(created.into_inner().key.unwrap())
    };
    let set = async |key: &str, customers: &[&String]| {
        let request = pb::SetApiKeyCustomersRequest {
            request_id: new_id(),
            key: key.to_owned(),
            customers: customers.iter().map(ToString::to_string).collect(),
        };
        keys().set_api_key_customers(request).await
    };
    let customer = &scene.customer.name;
    let unknown = format!("customers/{}", new_id());
    let party = Voucher {
        title: "Party".into(),
        cost_centre: "B".into(),
        max_uses: 10,
        ..Voucher::default()
    };
    let code = scene.create_voucher(&new_id(), party).await.unwrap().code;
    let key = create("orders:write", &[&scene.other]).await.unwrap();
    assert_eq!(key.customers, [&*scene.other]);
    let bill = async |customer: &str, voucher_code: &str| {
        let orderer = Orderer {
            customer: customer.to_owned(),
            voucher_code: voucher_code.to_owned(),
            key: key.name.clone(),
            ..Orderer::default()
        };
        scene.change(&orderer, "2026-05-29T08:30", 2_000).await
    };

    bill(&scene.other, "").await.unwrap();
    let unnamed = bill(customer, "").await.unwrap_err();
    assert_eq!(
        bill(&unknown, "").await.unwrap_err().message(),
        unnamed.message()
    );
    assert_refused(bill("", &code).await, "CUSTOMER_NOT_FOUND");

    set(&key.name, &[customer, customer]).await.unwrap();
    bill(customer, "").await.unwrap();
    bill("", &code).await.unwrap();
    assert_refused(bill(&scene.other, "").await, "CUSTOMER_NOT_FOUND");

    assert_refused(set(&key.name, &[&unknown]).await, "FIELD_INVALID");
    assert_refused(create("trips:write", &[customer]).await, "FIELD_INVALID");
    let unlimited = create("trips:write", &[]).await.unwrap();
    assert_refused(set(&unlimited.name, &[customer]).await, "FIELD_INVALID");
}

#[tokio::test]
async fn a_change_needs_no_details_for_the_invoice() {
    let scene = Scene::start().await;
    let office = Orderer {
        customer: scene.customer.name.clone(),
        is_operator: true,
        ..Orderer::default()
    };
    assert_refused(scene.order(&office).await, "COST_CENTRE_INVALID");
    let changed = scene.change(&office, "2026-05-29T08:30", 2_000).await;
    assert_eq!(changed.unwrap().credit_limit_minor, Some(90_000));
}

#[tokio::test]
async fn a_voucher_has_a_limit_and_its_code_is_free_when_it_has_ended() {
    let scene = Scene::start().await;
    let party = Voucher {
        title: "Party".into(),
        code: "gala-2026".into(),
        cost_centre: "B".into(),
        max_uses: 40,
        budget_minor: 50_000,
        first_date: "2026-05-29".into(),
        last_date: "2026-05-30".into(),
        ..Voucher::default()
    };
    let id = new_id();
    let created = scene.create_voucher(&id, party.clone()).await.unwrap();
    assert_eq!(
        scene.create_voucher(&id, party.clone()).await.unwrap(),
        created
    );
    type Case = (fn(&mut Voucher), &'static str);
    let cases: [Case; 5] = [
        (|it| it.code = "GALA 2026".into(), "VOUCHER_CODE_TAKEN"),
        (|it| it.cost_centre.clear(), "FIELD_INVALID"),
        (
            |it| (it.max_uses, it.budget_minor) = (0, 0),
            "FIELD_INVALID",
        ),
        (|it| it.last_date = "2026-05-28".into(), "FIELD_INVALID"),
        (|it| it.first_date = "-99999-1-1".into(), "FIELD_INVALID"),
    ];
    for (change, reason) in cases {
        let mut invalid = party.clone();
        change(&mut invalid);
        assert_refused(scene.create_voucher(&new_id(), invalid).await, reason);
    }
    let guest = Orderer {
        voucher_code: "Gala2026".into(),
        ..Orderer::default()
    };
    scene.service.pause("SELECT voucher_id FROM vouchers").await;
    assert_refused(scene.order(&guest).await, "VOUCHER_NOT_FOUND");
    scene.service.resume().await;
    let authorized = scene.order(&guest).await.unwrap();
    assert_eq!(
        (authorized.voucher_max_uses, authorized.voucher_budget_minor),
        (40, 50_000)
    );
    assert_eq!(authorized.billing.unwrap().voucher, created.name);

    for (customer, is_found) in [
        (&scene.other, false),
        (&scene.customer.name, true),
        (&scene.customer.name, true),
    ] {
        let request = pb::EndVoucherRequest {
            request_id: new_id(),
            customer: customer.clone(),
            voucher: created.name.clone(),
        };
        assert_eq!(scene.client().end_voucher(request).await.is_ok(), is_found);
        assert_eq!(scene.order(&guest).await.is_err(), is_found);
    }
    scene.service.pass(1);
    scene.create_voucher(&new_id(), party).await.unwrap();
    let request = pb::ListVouchersRequest {
        customer: scene.customer.name.clone(),
        ..pb::ListVouchersRequest::default()
    };
    let listed = scene
        .client()
        .list_vouchers(request)
        .await
        .unwrap()
        .into_inner();
    let ended: Vec<bool> = listed
        .vouchers
        .iter()
        .map(|one| one.end_time.is_some())
        .collect();
    assert_eq!(ended, [false, true]);
}
