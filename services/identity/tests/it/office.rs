//! Operators for a test, with their links, passwords and authenticator apps.

use hexcab_chassis::client::Channel;
use hexcab_identity::{
    domain::hash_key::HashKey,
    operators::domain::{operator_link, totp::TotpKey},
};
use hexcab_proto::identity::v1::{
    GetOperatorLinkRequest, GetOperatorLinkResponse, InviteOperatorRequest, OperatorRole,
    SetUpOperatorRequest, SetUpOperatorResponse, SignInOperatorRequest, SignInOperatorResponse,
    operator_service_client::OperatorServiceClient,
};
use tonic::Status;
use uuid::Uuid;

use crate::test_service::TestService;

pub const ANA: &str = "ana@example.com";
pub const PASSWORD: &str = "a long sentence";
/// The network from which operators sign in.
pub const OFFICE: &str = "192.0.2.1";

pub struct Office {
    pub service: TestService,
    pub client: OperatorServiceClient<Channel>,
}

impl Office {
    pub async fn start() -> Self {
        let service = TestService::start().await;
        let client = OperatorServiceClient::new(service.channel.clone());
        Self { service, client }
    }

    /// Makes a link, and returns its secret.
    pub async fn invite(&mut self, email: &str) -> Result<String, Status> {
        let request = invitation(email);
        let invited = self.client.invite_operator(request).await?;
        Ok(invited.into_inner().link_secret)
    }

    pub async fn open(&mut self, link: &str) -> Result<GetOperatorLinkResponse, Status> {
        let link_secret = link.to_owned();
        let request = GetOperatorLinkRequest { link_secret };
        let opened = self.client.get_operator_link(request).await?;
        Ok(opened.into_inner())
    }

    pub async fn set_up(
        &mut self,
        request: SetUpOperatorRequest,
    ) -> Result<SetUpOperatorResponse, Status> {
        Ok(self.client.set_up_operator(request).await?.into_inner())
    }

    pub async fn sign_in(
        &mut self,
        request: SignInOperatorRequest,
    ) -> Result<SignInOperatorResponse, Status> {
        Ok(self.client.sign_in_operator(request).await?.into_inner())
    }

    /// The code that the authenticator app shows which belongs to a link.
    pub fn code(&self, link: &str) -> String {
        let key = HashKey::new(self.service.config.secret.expose()).unwrap();
        let link = operator_link::decode(link, &key).unwrap();
        let code = TotpKey::of_link(link, &key).code_at(self.service.clock.now());
        code.as_str().to_owned()
    }

    pub fn enrolment(&self, link: &str) -> SetUpOperatorRequest {
        SetUpOperatorRequest {
            request_id: Uuid::new_v4().to_string(),
            link_secret: link.to_owned(),
            email: String::new(),
            password: PASSWORD.to_owned(),
            code: self.code(link),
            device: "Firefox".into(),
        }
    }

    /// A new request to sign in as Ana, who has used this link.
    pub fn login(&self, link: &str) -> SignInOperatorRequest {
        SignInOperatorRequest {
            request_id: Uuid::new_v4().to_string(),
            email: ANA.to_owned(),
            password: PASSWORD.to_owned(),
            code: self.code(link),
            device: "Chrome".into(),
            address: OFFICE.to_owned(),
        }
    }

    /// Sets up Ana's account. Returns her link, whose codes are valid from now on.
    pub async fn add_ana(&mut self) -> (String, SetUpOperatorResponse) {
        let link = self.invite(ANA).await.unwrap();
        let enrolment = self.enrolment(&link);
        let ana = self.set_up(enrolment).await.unwrap();
        self.next_code();
        (link, ana)
    }

    /// Waits until the authenticator apps show other codes.
    pub fn next_code(&self) {
        self.service.pass(30);
    }
}

pub fn invitation(email: &str) -> InviteOperatorRequest {
    InviteOperatorRequest {
        request_id: Uuid::new_v4().to_string(),
        email: email.to_owned(),
        role: OperatorRole::Administrator.into(),
        ..InviteOperatorRequest::default()
    }
}
