//! Operators add passkeys, and sign in with one.

use hexcab_chassis::client::Channel;
use hexcab_proto::identity::v1::{
    AddPasskeyRequest, ListPasskeysRequest, Passkey, PreparePasskeyRequest,
    PreparePasskeySignInRequest, RemovePasskeyRequest, RenamePasskeyRequest,
    SignInWithPasskeyRequest, SignInWithPasskeyResponse,
    passkey_service_client::PasskeyServiceClient,
};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    authenticator::Authenticator,
    office::{ANA, OFFICE, Office},
    test_service::refusal,
};

struct Ana {
    office: Office,
    operator: String,
    client: PasskeyServiceClient<Channel>,
}

impl Ana {
    async fn start() -> Self {
        let mut office = Office::start().await;
        let (_, ana) = office.add_ana().await;
        Self {
            client: PasskeyServiceClient::new(office.service.channel.clone()),
            operator: ana.operator,
            office,
        }
    }

    async fn prepare(&mut self) -> String {
        let operator = self.operator.clone();
        let request = PreparePasskeyRequest { operator };
        let prepared = self.client.prepare_passkey(request).await.unwrap();
        prepared.into_inner().options_json
    }

    fn addition(&self, credential_json: String) -> AddPasskeyRequest {
        AddPasskeyRequest {
            request_id: Uuid::new_v4().to_string(),
            operator: self.operator.clone(),
            title: " Ana's laptop ".into(),
            credential_json,
        }
    }

    async fn add(&mut self, request: AddPasskeyRequest) -> Result<Passkey, Status> {
        let added = self.client.add_passkey(request).await?;
        Ok(added.into_inner().passkey.unwrap())
    }

    async fn new_passkey(&mut self) -> (Authenticator, Passkey) {
        let (authenticator, answer) = Authenticator::create(&self.prepare().await);
        let request = self.addition(answer);
        (authenticator, self.add(request).await.unwrap())
    }

    async fn list(&mut self) -> Vec<Passkey> {
        let request = ListPasskeysRequest {
            operator: self.operator.clone(),
            ..ListPasskeysRequest::default()
        };
        let listed = self.client.list_passkeys(request).await.unwrap();
        listed.into_inner().passkeys
    }

    async fn prepare_sign_in(&mut self) -> String {
        let request = PreparePasskeySignInRequest {};
        let prepared = self.client.prepare_passkey_sign_in(request).await.unwrap();
        prepared.into_inner().options_json
    }

    async fn sign_in(
        &mut self,
        request: SignInWithPasskeyRequest,
    ) -> Result<SignInWithPasskeyResponse, Status> {
        Ok(self
            .client
            .sign_in_with_passkey(request)
            .await?
            .into_inner())
    }

    async fn enter(
        &mut self,
        authenticator: &mut Authenticator,
    ) -> Result<SignInWithPasskeyResponse, Status> {
        let answer = authenticator.sign(&self.prepare_sign_in().await);
        self.sign_in(login(answer)).await
    }
}

fn login(credential_json: String) -> SignInWithPasskeyRequest {
    SignInWithPasskeyRequest {
        request_id: Uuid::new_v4().to_string(),
        credential_json,
        device: "Firefox".into(),
        address: OFFICE.to_owned(),
    }
}

fn expired() -> (String, Code) {
    (
        "PASSKEY_OPTIONS_EXPIRED".to_owned(),
        Code::FailedPrecondition,
    )
}

fn wrong() -> (String, Code) {
    ("PASSKEY_WRONG".to_owned(), Code::Unauthenticated)
}

#[tokio::test]
async fn an_operator_adds_a_passkey_and_signs_in_with_it() {
    let mut ana = Ana::start().await;
    let (mut authenticator, answer) = Authenticator::create(&ana.prepare().await);
    let request = ana.addition(answer);
    let added = ana.add(request.clone()).await.unwrap();
    assert_eq!(added.title, "Ana's laptop");
    assert_eq!(ana.add(request.clone()).await.unwrap(), added, "repeated");
    let again = AddPasskeyRequest {
        request_id: Uuid::new_v4().to_string(),
        ..request
    };
    assert_eq!(refusal(ana.add(again).await), expired());

    let login = login(authenticator.sign(&ana.prepare_sign_in().await));
    let first = ana.sign_in(login.clone()).await.unwrap();
    assert_eq!(first.operator, ana.operator);
    let access = first.tokens.clone().unwrap().access_token;
    let claims = ana.office.service.verifier.verify_user(&access).unwrap();
    assert_eq!(claims.sub, format!("roles/administrator/{}", ana.operator));
    let repeated = ana.sign_in(login.clone()).await.unwrap();
    assert_eq!(repeated.session, first.session);
    let copied = SignInWithPasskeyRequest {
        request_id: Uuid::new_v4().to_string(),
        ..login
    };
    assert_eq!(refusal(ana.sign_in(copied).await), expired());

    let renamed = RenamePasskeyRequest {
        request_id: Uuid::new_v4().to_string(),
        operator: ana.operator.clone(),
        passkey: added.name.clone(),
        title: "phone".into(),
    };
    ana.client.rename_passkey(renamed.clone()).await.unwrap();
    let listed = ana.list().await;
    assert_eq!(listed.len(), 1);
    assert_eq!(
        (&*listed[0].name, &*listed[0].title),
        (&*added.name, "phone")
    );
    assert!(listed[0].last_use_time.is_some());

    // Nobody else can change or remove it.
    let other = format!("operators/{}", Uuid::new_v4());
    let renamed = RenamePasskeyRequest {
        operator: other.clone(),
        ..renamed
    };
    let refused = refusal(ana.client.rename_passkey(renamed).await);
    assert_eq!(refused, ("PASSKEY_NOT_FOUND".to_owned(), Code::NotFound));
    for (operator, left) in [(other, 1), (ana.operator.clone(), 0)] {
        let request = RemovePasskeyRequest {
            request_id: Uuid::new_v4().to_string(),
            operator,
            passkey: added.name.clone(),
        };
        ana.client.remove_passkey(request).await.unwrap();
        assert_eq!(ana.list().await.len(), left);
    }
    assert_eq!(refusal(ana.enter(&mut authenticator).await), wrong());
}

#[tokio::test]
async fn a_passkey_that_is_used_in_a_wrong_way_is_refused() {
    let mut ana = Ana::start().await;
    let (authenticator, _) = ana.new_passkey().await;
    let without_pin = Authenticator {
        verifies_user: false,
        ..authenticator.clone()
    };
    let of_another_page = Authenticator {
        origin: "https://localhost.example",
        ..authenticator.clone()
    };
    for mut changed in [without_pin, of_another_page, authenticator.forged()] {
        assert_eq!(refusal(ana.enter(&mut changed).await), wrong());
    }
    assert_eq!(refusal(ana.sign_in(login("{}".into())).await), wrong());

    // The signature counter of a copy does not grow with that of the original.
    let mut original = authenticator.clone();
    let mut copy = authenticator;
    ana.enter(&mut original).await.unwrap();
    let copied = ("PASSKEY_COPIED".to_owned(), Code::Unauthenticated);
    assert_eq!(refusal(ana.enter(&mut copy).await), copied);
    ana.enter(&mut original).await.unwrap();

    let options = ana.prepare_sign_in().await;
    ana.office.service.pass(300);
    let late = login(original.sign(&options));
    assert_eq!(refusal(ana.sign_in(late).await), expired());
}

#[tokio::test]
async fn a_new_passkey_must_answer_the_options_of_its_operator() {
    let mut ana = Ana::start().await;
    let (_, answer) = Authenticator::create(&ana.prepare().await);
    let of_ana = ana.addition(answer);
    let of_another = AddPasskeyRequest {
        operator: format!("operators/{}", Uuid::new_v4()),
        ..of_ana.clone()
    };
    assert_eq!(refusal(ana.add(of_another).await), expired());
    let invalid = AddPasskeyRequest {
        credential_json: "{}".into(),
        ..of_ana.clone()
    };
    let refused = refusal(ana.add(invalid).await);
    assert_eq!(
        refused,
        ("PASSKEY_INVALID".to_owned(), Code::InvalidArgument)
    );
    ana.office.service.pass(300);
    assert_eq!(refusal(ana.add(of_ana).await), expired());
    let nobody = PreparePasskeyRequest {
        operator: format!("operators/{}", Uuid::new_v4()),
    };
    let refused = refusal(ana.client.prepare_passkey(nobody).await);
    assert_eq!(refused, ("OPERATOR_NOT_FOUND".to_owned(), Code::NotFound));
}

#[tokio::test]
async fn a_one_time_link_removes_the_passkeys() {
    let mut ana = Ana::start().await;
    let (mut authenticator, _) = ana.new_passkey().await;
    let link = ana.office.invite(ANA).await.unwrap();
    let enrolment = ana.office.enrolment(&link);
    ana.office.set_up(enrolment).await.unwrap();
    assert_eq!(ana.list().await, []);
    assert_eq!(refusal(ana.enter(&mut authenticator).await), wrong());
}

#[tokio::test]
async fn wrong_attempts_with_a_passkey_are_limited() {
    let mut ana = Ana::start().await;
    let (authenticator, _) = ana.new_passkey().await;
    let answer = authenticator.forged().sign(&ana.prepare_sign_in().await);
    for _ in 0..10 {
        assert_eq!(refusal(ana.sign_in(login(answer.clone())).await), wrong());
    }
    let refused = refusal(ana.sign_in(login(answer)).await);
    assert_eq!(
        refused,
        ("SIGN_IN_LIMITED".to_owned(), Code::ResourceExhausted)
    );
}
