//! Operators sign in at an OpenID provider.

use hexcab_chassis::{Tasks, client::Channel};
use hexcab_identity::operators::openid::SingleSignOnConfig;
use hexcab_proto::identity::v1::{
    FinishSingleSignOnRequest, FinishSingleSignOnResponse, Fleet, GetSingleSignOnRequest,
    InviteOperatorRequest, RemoveOperatorRequest, SaveFleetRequest, StartSingleSignOnRequest,
    fleet_service_client::FleetServiceClient, operator_service_client::OperatorServiceClient,
    single_sign_on_service_client::SingleSignOnServiceClient,
};
use serde_json::{Value, json};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    office::{ANA, OFFICE, Office, invitation},
    openid_provider::OpenIdProvider,
    test_service::{TestService, refusal, session_ended},
};

pub struct Company {
    pub office: Office,
    provider: OpenIdProvider,
    client: SingleSignOnServiceClient<Channel>,
    _provider: Tasks,
}

impl Company {
    /// Everybody with an address of the domain is an operator, unless it is empty.
    async fn start(domain: &str) -> Self {
        Self::with(|config| config.domain = domain.to_owned()).await
    }

    pub async fn with(change: impl FnOnce(&mut SingleSignOnConfig)) -> Self {
        let mut service = TestService::start().await;
        let tasks = Tasks::new();
        let provider = OpenIdProvider::start(&tasks, service.clock.clone()).await;
        service.config.single_sign_on = provider.config();
        service.config.single_sign_on.domain_role = Some(hexcab_types::OperatorRole::Administrator);
        change(&mut service.config.single_sign_on);
        service.restart().await;
        let client = OperatorServiceClient::new(service.channel.clone());
        Self {
            client: SingleSignOnServiceClient::new(service.channel.clone()),
            office: Office { service, client },
            provider,
            _provider: tasks,
        }
    }

    /// Goes to the provider and comes back.
    async fn visit(&mut self) -> FinishSingleSignOnRequest {
        let device = "Firefox".to_owned();
        let request = StartSingleSignOnRequest { device };
        let started = self
            .client
            .start_single_sign_on(request)
            .await
            .unwrap()
            .into_inner();
        let (code, state) = self.provider.visit(&started.url).await;
        assert_eq!(state, started.state);
        FinishSingleSignOnRequest {
            request_id: Uuid::new_v4().to_string(),
            state,
            code,
            address: OFFICE.to_owned(),
        }
    }

    async fn finish(
        &mut self,
        request: FinishSingleSignOnRequest,
    ) -> Result<FinishSingleSignOnResponse, Status> {
        Ok(self
            .client
            .finish_single_sign_on(request)
            .await?
            .into_inner())
    }

    pub async fn sign_in(&mut self, claims: Value) -> Result<FinishSingleSignOnResponse, Status> {
        self.provider.set_claims(claims);
        let request = self.visit().await;
        self.finish(request).await
    }
}

fn ana() -> Value {
    json!({"email": "Ana@Example.com", "email_verified": true})
}

fn failed() -> (String, Code) {
    ("SINGLE_SIGN_ON_FAILED".to_owned(), Code::Unauthenticated)
}

fn not_invited() -> (String, Code) {
    ("OPERATOR_NOT_INVITED".to_owned(), Code::PermissionDenied)
}

#[tokio::test]
async fn an_invited_operator_signs_in_at_the_provider() {
    let mut company = Company::start("").await;
    let request = GetSingleSignOnRequest {};
    let button = company.client.get_single_sign_on(request).await.unwrap();
    assert_eq!(button.into_inner().label, "Sign in with Example");
    assert_eq!(refusal(company.sign_in(ana()).await), not_invited());

    company.office.invite(ANA).await.unwrap();
    let request = company.visit().await;
    let first = company.finish(request.clone()).await.unwrap();
    let access = first.tokens.clone().unwrap().access_token;
    let verifier = &company.office.service.verifier;
    let user = format!("roles/administrator/{}", first.operator);
    assert_eq!(verifier.verify_user(&access).unwrap().sub, user);
    let sessions = company.office.service.sessions(&first.operator).await;
    assert_eq!(sessions[0].device, "Firefox");

    let repeated = company.finish(request.clone()).await.unwrap();
    assert_eq!(repeated.session, first.session);
    let expired = ("SINGLE_SIGN_ON_EXPIRED".to_owned(), Code::Unauthenticated);
    for used in [
        FinishSingleSignOnRequest {
            request_id: Uuid::new_v4().to_string(),
            ..request.clone()
        },
        FinishSingleSignOnRequest {
            state: "of nobody".into(),
            ..request
        },
    ] {
        assert_eq!(refusal(company.finish(used).await), expired);
    }
    let request = company.visit().await;
    company.office.service.pass(600);
    assert_eq!(refusal(company.finish(request).await), expired);

    // They have no password, and the provider may give their address to somebody else.
    let link = company.office.invite("bo@example.com").await.unwrap();
    let login = company.office.login(&link);
    let refused = refusal(company.office.sign_in(login).await);
    assert_eq!(refused.0, "PASSWORD_OR_CODE_WRONG");
    let somebody_else = json!({"sub": "user-2", "email": ANA, "email_verified": true});
    let another = ("OPERATOR_IS_ANOTHER".to_owned(), Code::PermissionDenied);
    assert_eq!(refusal(company.sign_in(somebody_else).await), another);
}

#[tokio::test]
async fn an_operator_who_was_invited_to_a_fleet_works_only_for_it() {
    let mut company = Company::start("example.com").await;
    let fleet = "fleets/acme".to_owned();
    let request = SaveFleetRequest {
        fleet: Some(Fleet {
            name: fleet.clone(),
            title: "Acme Taxi".to_owned(),
            ..Fleet::default()
        }),
    };
    let mut fleets = FleetServiceClient::new(company.office.service.channel.clone());
    fleets.save_fleet(request).await.unwrap();
    let request = InviteOperatorRequest {
        fleet: fleet.clone(),
        ..invitation(ANA)
    };
    company
        .office
        .client
        .invite_operator(request)
        .await
        .unwrap();
    let signed_in = company.sign_in(ana()).await.unwrap();
    let access = signed_in.tokens.unwrap().access_token;
    let claims = company.office.service.verifier.verify_user(&access);
    let user = format!("{fleet}/roles/administrator/{}", signed_in.operator);
    assert_eq!(claims.unwrap().sub, user);
}

#[tokio::test]
async fn a_wrong_id_token_is_refused() {
    let mut company = Company::start("example.com").await;
    let not_verified = ("EMAIL_NOT_VERIFIED".to_owned(), Code::PermissionDenied);
    for (claim, value, expected) in [
        ("nonce", json!("of another sign-in"), failed()),
        ("aud", json!("another client"), failed()),
        ("iss", json!("https://accounts.example"), failed()),
        ("exp", json!(1_000), failed()),
        ("email_verified", json!(false), not_verified.clone()),
        ("email_verified", Value::Null, not_verified.clone()),
        ("email", json!("no address"), not_verified),
        ("email", json!("ana@example.com.org"), not_invited()),
    ] {
        let mut claims = ana();
        claims[claim] = value.clone();
        let refused = refusal(company.sign_in(claims).await);
        assert_eq!(refused, expected, "{claim} {value}");
    }
    let mut request = company.visit().await;
    request.code = "guessed".into();
    assert_eq!(refusal(company.finish(request).await), failed());
    company.sign_in(ana()).await.unwrap();
}

#[tokio::test]
async fn everybody_of_the_company_is_an_operator_until_they_are_removed() {
    let mut company = Company::start("Example.com").await;
    let first = company.sign_in(ana()).await.unwrap();
    // The provider signs with a new key.
    company.provider.rotate_key();
    let again = company.sign_in(ana()).await.unwrap();
    assert_eq!(again.operator, first.operator);
    // It tells the address only at the UserInfo endpoint.
    company
        .provider
        .set_user_info(json!({"sub": "user-2", "email": ANA, "email_verified": true}));
    assert_eq!(refusal(company.sign_in(json!({})).await), failed());
    company
        .provider
        .set_user_info(json!({"sub": "user-1", "email": ANA, "email_verified": true}));
    company.sign_in(json!({})).await.unwrap();

    let request = RemoveOperatorRequest {
        request_id: Uuid::new_v4().to_string(),
        operator: first.operator.clone(),
    };
    company
        .office
        .client
        .remove_operator(request)
        .await
        .unwrap();
    assert_eq!(refusal(company.sign_in(ana()).await), not_invited());
    company.office.invite(ANA).await.unwrap();
    let invited = company.sign_in(ana()).await.unwrap();
    assert_eq!(invited.operator, first.operator);
}

/// Google's ID tokens: private accounts can have an address of the company, but no `hd`.
#[tokio::test]
async fn a_private_account_with_an_address_of_the_company_needs_an_invitation() {
    let mut company = Company::with(|config| {
        config.domain = "example.com".into();
        config.domain_claim = "hd".into();
    })
    .await;
    let ana = |hd| json!({"email": ANA, "email_verified": true, "hd": hd});
    for hd in [Value::Null, json!("example.org")] {
        assert_eq!(refusal(company.sign_in(ana(hd)).await), not_invited());
    }
    company.sign_in(ana(json!("example.com"))).await.unwrap();
    let private = json!({"sub": "user-2", "email": "bo@example.com", "email_verified": true});
    company.office.invite("bo@example.com").await.unwrap();
    company.sign_in(private).await.unwrap();
}

/// Microsoft Entra has no `email_verified`, neither in the ID token nor at the UserInfo endpoint.
#[tokio::test]
async fn an_operator_of_a_company_with_microsoft_entra_signs_in() {
    let entra = json!({"email": ANA, "tid": "tenant", "preferred_username": ANA});
    let not_verified = ("EMAIL_NOT_VERIFIED".to_owned(), Code::PermissionDenied);
    let mut company = Company::start("example.com").await;
    company
        .provider
        .set_user_info(json!({"sub": "user-1", "email": ANA}));
    assert_eq!(refusal(company.sign_in(entra.clone()).await), not_verified);
    let mut with_edov = entra.clone();
    with_edov["xms_edov"] = json!(true);
    company.sign_in(with_edov).await.unwrap();

    let mut company = Company::with(|config| {
        config.domain = "example.com".into();
        config.trust_email = true;
    })
    .await;
    company
        .provider
        .set_user_info(json!({"sub": "user-1", "email": ANA}));
    company.sign_in(entra.clone()).await.unwrap();
    let mut denied = entra;
    denied["email_verified"] = json!(false);
    assert_eq!(refusal(company.sign_in(denied).await), not_verified);
}

/// Their account may have been disabled at the provider, which does not say so.
#[tokio::test]
async fn an_operator_goes_to_the_provider_again_after_twelve_hours() {
    let mut company = Company::start("example.com").await;
    let ana = company.sign_in(ana()).await.unwrap();
    let service = &mut company.office.service;
    service.pass(11 * 3_600);
    let token = ana.tokens.unwrap().refresh_token;
    let token = service.refresh(&token).await.unwrap().refresh_token;
    service.pass(3_600);
    assert_eq!(refusal(service.refresh(&token).await), session_ended());
}

#[tokio::test]
async fn without_a_provider_there_is_no_single_sign_on() {
    let service = TestService::start().await;
    let mut client = SingleSignOnServiceClient::new(service.channel.clone());
    let request = GetSingleSignOnRequest {};
    let button = client.get_single_sign_on(request).await.unwrap();
    assert_eq!(button.into_inner().label, "");
    let request = StartSingleSignOnRequest::default();
    let refused = refusal(client.start_single_sign_on(request).await);
    assert_eq!(refused.0, "SINGLE_SIGN_ON_NOT_CONFIGURED");
}
