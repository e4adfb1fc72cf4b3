//! The page and the routes of a reception desk, which orders rides on its customer's account with a
//! secret link.
//!
//! The trips of a desk belong to a rider who has the desk's id and no account. So a desk sees and
//! cancels only its own trips, and each of them names its passenger.

mod trips;

use axum::{Json, extract::State};
use hexcab_proto::identity::v1::{Orderer, Payer};
use hexcab_types::{RequestId, RiderId, id::DeskId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Line},
    callers::{access::Access, auth::User, request_ids},
    gateway::Gateway,
    lookups::{
        city::shown_city,
        places::{FoundPlaces, MISSING, served_places},
    },
    pages::{desk_page, language::Language},
    rest::{
        Shared,
        input::{Body, SignInRequestId},
        output::Created,
        route::{Route, get, post},
        secret_page::{PageKey, SecretPage},
    },
    views::{billing::OrderFormView, quote::QuoteView},
    workflows::{
        on_account::{DESTINATION_REQUIRED, IN_OTHER_CITY, find_payer},
        quote_request::{PriceBasis, QuoteRequest, create_quote},
    },
};

/// The number of places that a search finds.
const PLACES: usize = 6;

pub fn routes() -> Vec<Route> {
    const ALL: Access = Access::Everybody;
    const FIND: &str = "CustomerService/FindPayer";
    vec![
        get("/desk/{key}", ALL, page, "Order rides at a reception desk")
            .details("A page in English or German, as the browser prefers or `?lang=de` says."),
        get("/v1/desks/{key}", ALL, show, "Read what the orders of a desk must say")
            .calls(&[FIND])
            .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
        post("/v1/desks/{key}/places", ALL, search, "Find places for a desk")
            .details("The same as `GET /v1/places`, in the city of the desk's customer.")
            .calls(&[FIND])
            .fails(MISSING),
        post("/v1/desks/{key}/quotes", ALL, quote, "Get the price of a ride for a desk")
            .details("It is the price of the desk's customer, so the request has no `billing`.")
            .calls(&[FIND, "PricingService/CreateQuote"])
            .fails(&[IN_OTHER_CITY]),
        post("/v1/desks/{key}/trips", ALL, trips::book, "Book a trip at a desk")
            .details("The trip is on the account of the desk's customer. Tell the passenger its `start_code`.")
            .calls(&[FIND, "CustomerService/AuthorizeOrder", "CreditService/ReserveCredit", "TripService/CreateTrip"])
            .fails(&[(StatusCode::BAD_REQUEST, "PHONE_INVALID"), DESTINATION_REQUIRED]),
        get("/v1/desks/{key}/trips", ALL, trips::list, "List the trips of a desk")
            .calls(&[FIND, "TripService/ListTrips"]),
        post("/v1/desks/{key}/cancel", ALL, trips::cancel, "Cancel a trip of a desk")
            .details("This is possible until the ride starts. After the free time the customer pays a fee.")
            .calls(&[FIND, "TripService/GetTrip", "TripService/CancelTrip"]),
    ]
}

/// A desk whose key is valid.
struct Desk {
    orderer: Orderer,
    payer: Payer,
    title: String,
    /// The rider of its trips.
    rider: RiderId,
}

impl Desk {
    async fn find(gateway: &Gateway, PageKey(desk_key): PageKey) -> Result<Self, Problem> {
        if gateway.peers.identity().is_err() {
            let detail = "there are no desks here, because the gateway has no identity service";
            return Err(Problem::new(
                StatusCode::NOT_FOUND,
                "DESK_NOT_FOUND",
                detail,
            ));
        }
        let orderer = Orderer {
            desk_key,
            ..Orderer::default()
        };
        let payer = find_payer(&gateway.peers, orderer.clone()).await?;
        let desk = payer.desk.clone().ok_or_else(Problem::internal)?;
        let id = DeskId::from_name(&desk.name).map_err(|_| Problem::internal())?;
        Ok(Self {
            orderer,
            payer,
            title: desk.title,
            rider: id.uuid().into(),
        })
    }

    /// The request id of an idempotency key, which other desks can send, too.
    fn request_id(&self, key: RequestId) -> RequestId {
        request_ids::scoped_request_id(User::Rider(self.rider), key)
    }
}

/// A desk, and what its orders must say.
#[derive(Serialize, JsonSchema)]
pub struct OrderingDeskView {
    /// The name of the desk.
    #[schemars(example = &"Reception")]
    title: String,
    /// The customer who pays.
    customer: OrderFormView,
    /// The products of the customer's city.
    products: Vec<DeskProduct>,
    /// The time zone of the city.
    #[schemars(example = &"America/Los_Angeles")]
    time_zone: String,
}

/// A product that a desk can order.
#[derive(Serialize, JsonSchema)]
struct DeskProduct {
    /// The id.
    #[schemars(example = &"standard")]
    id: String,
    /// The name.
    #[schemars(example = &"Standard")]
    name: String,
}

async fn view(gateway: &Gateway, key: PageKey) -> Result<OrderingDeskView, Problem> {
    let desk = Desk::find(gateway, key).await?;
    let city = shown_city(gateway, &desk.payer.city)?.rules();
    let products = city.products.iter().map(|product| DeskProduct {
        id: product.id.to_string(),
        name: product.name.clone(),
    });
    Ok(OrderingDeskView {
        title: desk.title,
        customer: desk.payer.into(),
        products: products.collect(),
        time_zone: city.time_zone.name().to_owned(),
    })
}

/// `GET /v1/desks/{key}`
pub async fn show(State(gateway): Shared, key: PageKey) -> Result<Json<OrderingDeskView>, Problem> {
    view(&gateway, key).await.map(Json)
}

/// `GET /desk/{key}`
pub async fn page(State(gateway): Shared, key: PageKey, language: Language) -> SecretPage {
    let desk = view(&gateway, key).await;
    let status = desk
        .as_ref()
        .map_or_else(SecretPage::status_of, |_| StatusCode::OK);
    let data = desk.ok().and_then(|desk| serde_json::to_string(&desk).ok());
    SecretPage {
        status,
        policy: desk_page::policy(),
        html: desk_page::render(language, status, data.as_deref()),
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DeskSearch {
    /// What the user has typed.
    #[schemars(example = &"16th & val")]
    query: Line<200>,
}

/// `POST /v1/desks/{key}/places`
pub async fn search(
    State(gateway): Shared,
    key: PageKey,
    Body(body): Body<DeskSearch>,
) -> Result<Json<FoundPlaces>, Problem> {
    let city = Desk::find(&gateway, key).await?.payer.city;
    let found = served_places(&gateway, &city, body.query.into(), None, PLACES);
    found.await.map(Json)
}

/// `POST /v1/desks/{key}/quotes`
pub async fn quote(
    State(gateway): Shared,
    key: PageKey,
    SignInRequestId(id): SignInRequestId,
    Body(body): Body<QuoteRequest>,
) -> Result<Created<QuoteView>, Problem> {
    if body.billing.is_some() {
        return Err(Problem::field(
            "billing",
            "must be left out: the customer of the desk pays",
        ));
    }
    let desk = Desk::find(&gateway, key).await?;
    let id = desk.request_id(id);
    let quote = create_quote(
        &gateway,
        desk.rider,
        id,
        body,
        None,
        Some(&desk.payer),
        PriceBasis::Tariff,
    );
    quote.await.map(Created)
}
