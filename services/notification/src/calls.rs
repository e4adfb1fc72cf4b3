//! Connects the rider and the driver of a trip by phone. The numbers come from identity and from
//! the trip for each call, and are not stored.

use anyhow::ensure;
use hexcab_proto::identity::v1::GetContactRequest;
use hexcab_sender::{
    SendError,
    voice::{Call, VoiceProvider},
};
use hexcab_types::{RequestId, Timestamp};
use tonic::Code;

use crate::{
    config::Config,
    domain::{conversation::Conversation, user::User},
    peers::{self, IdentityPeers},
    status::Failure,
    store::{Store, calls::CallPermit},
};

pub struct Calls {
    store: Store,
    identity: IdentityPeers,
    /// The provider of masked calls, if one is configured.
    pub provider: Option<VoiceProvider>,
}

impl Calls {
    /// Reads the configuration. Without identity, there are no calls.
    ///
    /// # Errors
    /// If a setting is invalid.
    pub fn new(config: &Config, store: Store) -> anyhow::Result<Option<Self>> {
        let provider = VoiceProvider::new(&config.calls, "calls")?;
        let has_peers = !config.peers.identity.is_empty() && !config.peers.trip.is_empty();
        ensure!(
            has_peers || provider.is_none(),
            "masked calls (calls.url) need peers.identity and peers.trip, which know the phone numbers"
        );
        if !has_peers {
            return Ok(None);
        }
        Ok(Some(Self {
            store,
            identity: peers::identity(config)?,
            provider,
        }))
    }

    /// The number at which the other side is reached.
    pub async fn other_phone(&self, conversation: &Conversation) -> Result<String, Failure> {
        match conversation.passenger_phone() {
            Some(phone) => Ok(phone.to_owned()),
            None => self.phone(conversation.other_side()).await,
        }
    }

    /// Lets the provider ring the side that asks, and then the other one. A repeated request rings
    /// no phone again, unless the provider has certainly not taken the first one. `now` is the
    /// machine's time.
    pub async fn connect(
        &self,
        request: RequestId,
        conversation: &Conversation,
        now: Timestamp,
    ) -> Result<(), Failure> {
        let provider = self.provider.as_ref().ok_or(Failure::CallNotPossible)?;
        let (caller, callee) = tokio::try_join!(
            self.phone(conversation.own_side()),
            self.other_phone(conversation)
        )?;
        match self.store.add_call(request, conversation, now).await? {
            CallPermit::Granted => {}
            CallPermit::Repeated => return Ok(()),
            CallPermit::TooMany => return Err(Failure::TooManyCalls),
        }
        let call = Call {
            caller: &caller,
            callee: &callee,
        };
        let Err(error) = provider.connect(call).await else {
            return Ok(());
        };
        tracing::warn!(trip.id = %conversation.trip, %error, "the provider has not connected a call");
        match error {
            SendError::Refused(_) => {
                self.store.remove_call(request).await?;
                Err(Failure::CallNotPossible)
            }
            SendError::NotSent { .. } => {
                self.store.remove_call(request).await?;
                Err(Failure::CallFailed)
            }
            SendError::Unanswered(_) => Err(Failure::CallFailed),
        }
    }

    async fn phone(&self, user: User) -> Result<String, Failure> {
        let request = GetContactRequest {
            account: user.to_string(),
        };
        match self.identity.contacts.clone().get_contact(request).await {
            Ok(contact) => Ok(contact.into_inner().phone),
            Err(status) if status.code() == Code::NotFound => Err(Failure::CallNotPossible),
            Err(error) => {
                tracing::info!(%error, "a call fails, because identity does not answer");
                Err(Failure::CallFailed)
            }
        }
    }
}
