//! Starts the notification service and connects its parts.

mod city_adder;

use std::{sync::Arc, time::Duration};

use anyhow::Context as _;
use futures::future::BoxFuture;
use hexcab_bus::{Consumer, topic};
use hexcab_chassis::{App, Clock, GrpcServer, Readiness, Service, Tasks};
use hexcab_cities::{CityList, PerCity, RULES_HEALTH};
use hexcab_pg::Pg;
use hexcab_proto::{
    FILE_DESCRIPTOR_SET,
    notification::v1::{
        alert_service_server::AlertServiceServer,
        conversation_service_server::ConversationServiceServer,
        device_service_server::DeviceServiceServer,
        notification_service_server::NotificationServiceServer,
        preference_service_server::PreferenceServiceServer,
        webhook_service_server::WebhookServiceServer,
    },
};
use tokio::sync::Notify;

use crate::{
    alerts::{Alerts, Reach, contacts::AlertSender, not_reached::NotReached, watcher::RideWatcher},
    app::city_adder::CityAdder,
    calls::Calls,
    channels::{
        invoices::InvoiceSender,
        notices::configured::Notices,
        outgoing::Outgoing,
        push::{PushSender, Senders},
        webhooks::WebhookSender,
    },
    cleanup::Cleanup,
    config::Config,
    consumer::{CONSUMER, EVENTS_TOGETHER, TripEvents},
    grpc::{
        alerts::AlertApi, conversations::ConversationApi, devices::DeviceApi, messages::MessageApi,
        preferences::PreferenceApi, webhooks::WebhookApi,
    },
    keys::Keys,
    peers,
    promises::consumer::CheckedEvents,
    store::{Store, schema},
    wake_ups::WakeUps,
};

/// The process of this service: `hexcab service notification`.
pub const SERVICE: Service<Config> = Service {
    name: "notification",
    about: "messages to riders and drivers, push notifications, webhooks",
    common: |config| (config.telemetry.clone(), config.clock.clock()),
    check_credentials: |config| {
        config.server.require_callers()?;
        hexcab_chassis::credentials::require_own("notification", config.peers_token.as_ref())
    },
    build,
    migrate: Some(|config| {
        Box::pin(async move {
            let migrated = schema::connect_and_migrate(&config.postgres).await;
            migrated.context("cannot migrate the database")
        })
    }),
};

/// Reads the keys, connects to Postgres, updates its tables or waits for another process to do so,
/// and binds the port. Requests are served only after [`App::run`] is called. `city` is the city's
/// clock.
///
/// # Errors
/// Returns an error when a key is invalid, or when the database or the port is not available.
pub fn build(config: Config, city: Clock) -> BoxFuture<'static, anyhow::Result<App>> {
    // This clock decides when pushes, messages and deliveries are due. It follows the database, so
    // work that one replica has stored is not delayed or lost because its machine's clock is wrong.
    build_with_clock(config, city, Clock::steady())
}

/// Builds the service as [`build`] does, with another clock for the machine's time.
pub fn build_with_clock(
    config: Config,
    city: Clock,
    clock: Clock,
) -> BoxFuture<'static, anyhow::Result<App>> {
    Box::pin(assemble(config, city, clock))
}

async fn assemble(config: Config, city: Clock, clock: Clock) -> anyhow::Result<App> {
    let keys = Keys::new(config.secret.expose())
        .context("secret_file must name a file with the service's secret")?;
    let outgoing = Outgoing::new(&config.requests)?;
    let senders = Senders::new(&config.push, &keys, outgoing.clone(), &clock)?;
    // A mistake in these settings must fail the start, and not the first call for help.
    crate::channels::owner::Owner::new(&config)?;
    let notices = Notices::new(&config, &clock)?;
    let tasks = Tasks::new();
    let rules = PerCity::default();
    let rules_in_use = Readiness::new();
    let adder = CityAdder {
        rules: rules.clone(),
        texts: notices.texts.clone(),
        reach: Reach {
            has_sms: notices.text_sender.is_some(),
            has_mail: notices.any_mailer.is_some(),
        },
        tasks: tasks.clone(),
        rules_in_use: rules_in_use.clone(),
    };
    CityList::new(&config.cities, config.city_list.as_deref())
        .serve(adder, &tasks, &rules_in_use)
        .await?;
    notices.texts.check_default_language()?;
    let pg = schema::connect(&config.postgres)
        .await
        .context("cannot use the database in postgres.url")?;
    pg.synchronize(&clock)
        .await
        .context("cannot read the clock of the database in postgres.url")?;
    let store = Store::new(pg.clone(), notices.channels());
    // A month whose first message is in the default partition cannot get its own.
    store.prepare_months(clock.now()).await;

    let wake = Wake::default();
    let alerts = Alerts {
        store: store.clone(),
        clock: clock.clone(),
        rules,
        contacts: Arc::new(Notify::new()),
        deliveries: wake.deliveries.clone(),
    };
    let not_reached = NotReached {
        alerts: alerts.clone(),
        city: city.clone(),
    };
    let parts = Parts {
        config,
        tasks,
        store,
        clock,
        city,
        keys,
        outgoing,
        senders,
        notices,
        alerts,
        not_reached,
        wake_ups: WakeUps::default(),
        wake,
    };
    let readiness = Readiness::new();
    let server = GrpcServer::new(
        "notification",
        &parts.config.server,
        readiness.clone(),
        FILE_DESCRIPTOR_SET,
    );
    let server = parts
        .add_services(server)?
        .extra_health(RULES_HEALTH, rules_in_use)
        .bind()
        .await?;
    spawn_alerts(
        &parts.config,
        &parts.tasks,
        &parts.notices,
        parts.alerts.clone(),
        &parts.city,
        parts.trip_events(),
    )?;
    parts.spawn_consumer(&readiness)?;
    parts.spawn_senders()?;
    parts.spawn_upkeep(pg, &readiness)?;
    let Wake { texts, emails, .. } = parts.wake;
    parts
        .notices
        .spawn(&parts.tasks, &parts.not_reached, texts, emails);
    Ok(App::new(server, parts.tasks))
}

/// What the gRPC services and the tasks share.
struct Parts {
    config: Config,
    tasks: Tasks,
    store: Store,
    clock: Clock,
    city: Clock,
    keys: Keys,
    outgoing: Outgoing,
    senders: Senders,
    notices: Notices,
    alerts: Alerts,
    not_reached: NotReached,
    wake_ups: WakeUps,
    wake: Wake,
}

/// Tells the sender of each channel that it has work.
#[derive(Default)]
struct Wake {
    pushes: Arc<Notify>,
    deliveries: Arc<Notify>,
    texts: Arc<Notify>,
    emails: Arc<Notify>,
    invoices: Arc<Notify>,
}

impl Parts {
    fn add_services(&self, server: GrpcServer) -> anyhow::Result<GrpcServer> {
        let Self {
            config,
            tasks,
            store,
            clock,
            city,
            keys,
            outgoing,
            senders,
            notices,
            alerts,
            not_reached,
            wake_ups,
            wake,
        } = self;
        Ok(server
            .add(NotificationServiceServer::new(MessageApi {
                store: store.clone(),
                clock: clock.clone(),
                city: city.clone(),
                pushes: wake.pushes.clone(),
                wake_ups: wake_ups.clone(),
                not_reached: not_reached.clone(),
                shutdown: tasks.shutdown(),
            }))
            .add(ConversationServiceServer::new(ConversationApi {
                store: store.clone(),
                clock: clock.clone(),
                city: city.clone(),
                rules: alerts.rules.clone(),
                trips: peers::trips(config)?,
                calls: Calls::new(config, store.clone())?,
                pushes: wake.pushes.clone(),
                texts: wake.texts.clone(),
            }))
            .add(WebhookServiceServer::new(WebhookApi {
                store: store.clone(),
                clock: clock.clone(),
                keys: keys.clone(),
                outgoing: outgoing.clone(),
                deliveries: wake.deliveries.clone(),
            }))
            .add(DeviceServiceServer::new(DeviceApi {
                store: store.clone(),
                clock: clock.clone(),
                outgoing: outgoing.clone(),
                senders: senders.clone(),
            }))
            .add(PreferenceServiceServer::new(PreferenceApi {
                store: store.clone(),
                clock: clock.clone(),
                keys: keys.clone(),
                texts: notices.texts.clone(),
                mailer: notices.mailer.clone(),
            }))
            .add(AlertServiceServer::new(AlertApi {
                store: store.clone(),
                alerts: alerts.clone(),
                city: city.clone(),
            })))
    }

    fn trip_events(&self) -> TripEvents {
        let wake = &self.wake;
        TripEvents {
            store: self.store.clone(),
            city: self.city.clone(),
            clock: self.clock.clone(),
            pushes: wake.pushes.clone(),
            deliveries: wake.deliveries.clone(),
            texts: wake.texts.clone(),
            emails: wake.emails.clone(),
            invoices: wake.invoices.clone(),
        }
    }

    fn spawn_consumer(&self, readiness: &Readiness) -> anyhow::Result<()> {
        let Self { config, tasks, .. } = self;
        let messages = Arc::new(self.trip_events());
        let overdue = Arc::clone(&messages).record_overdue(tasks.shutdown());
        tasks.spawn("early events", overdue);
        let handler = Arc::new(CheckedEvents {
            messages,
            rules: self.alerts.rules.clone(),
            trips: peers::trips(config)?,
        });
        let kafka = readiness.component("kafka");
        let topics = [topic::TRIP, topic::PAYMENT, topic::IDENTITY];
        let consumer = Consumer::new(&config.kafka, CONSUMER, &topics, handler, kafka)
            .max_together(EVENTS_TOGETHER)
            .keep_dead_letters(self.store.pg.clone());
        tasks.spawn("consumer", consumer.run(tasks.shutdown()));
        Ok(())
    }

    fn spawn_senders(&self) -> anyhow::Result<()> {
        let Self {
            config,
            tasks,
            store,
            clock,
            keys,
            outgoing,
            senders,
            notices,
            wake,
            ..
        } = self;
        let sender = PushSender {
            store: store.clone(),
            clock: clock.clone(),
            senders: senders.clone(),
            wake: wake.pushes.clone(),
        };
        tasks.spawn("pushes", sender.run(tasks.shutdown()));
        let sender = WebhookSender {
            store: store.clone(),
            clock: clock.clone(),
            keys: keys.clone(),
            outgoing: outgoing.clone(),
            wake: wake.deliveries.clone(),
            timeout: config.requests.timeout(),
        };
        tasks.spawn("webhooks", sender.run(tasks.shutdown()));
        if let Some(mailer) = notices.mailer.clone() {
            let sender = InvoiceSender {
                store: store.clone(),
                clock: clock.clone(),
                city: self.city.clone(),
                alerts: self.alerts.clone(),
                mailer,
                invoices: peers::invoices(config)?,
                texts: notices.texts.clone(),
                public_url: config.public_url.trim_end_matches('/').to_owned(),
                // An attempt makes two calls to payment. The third share is for the database.
                lease: 3 * peers::invoice_timeout(config)
                    + Duration::from_millis(config.mail.timeout_ms),
                wake: wake.invoices.clone(),
            };
            tasks.spawn("invoices", sender.run(tasks.shutdown()));
        }
        Ok(())
    }

    fn spawn_upkeep(&self, pg: Pg, readiness: &Readiness) -> anyhow::Result<()> {
        let Self {
            config,
            tasks,
            store,
            clock,
            wake_ups,
            ..
        } = self;
        if let Some(links) = peers::links(config)? {
            let drivers = store.text_drivers().clone();
            drivers.start(links, tasks);
        }
        wake_ups.clone().start(pg.clone(), tasks);
        pg.clone().keep_synchronized(clock.clone(), tasks);
        let cleanup = Cleanup {
            store: store.clone(),
            pg: pg.clone(),
            clock: clock.clone(),
            keep: config.keep.clone(),
            bus: config.kafka.clone(),
        };
        cleanup.start(tasks);
        let watching = pg.watch(readiness.component("postgres"), tasks.shutdown());
        tasks.spawn("postgres", watching);
        Ok(())
    }
}

/// Starts the watch over rides, and the messages about an SOS.
fn spawn_alerts(
    config: &Config,
    tasks: &Tasks,
    notices: &Notices,
    alerts: Alerts,
    city: &Clock,
    messages: TripEvents,
) -> anyhow::Result<()> {
    let sender = AlertSender {
        store: alerts.store.clone(),
        clock: alerts.clock.clone(),
        sms: notices.text_sender.clone(),
        mailer: notices.any_mailer.clone(),
        identity: if config.peers.identity.is_empty() {
            None
        } else {
            Some(peers::identity(config)?)
        },
        texts: notices.texts.clone(),
        public_url: config.public_url.trim_end_matches('/').to_owned(),
        wake: alerts.contacts.clone(),
        city: city.clone(),
        keep_days: config.keep.alerts_days,
    };
    sender.start(tasks);
    if let Some(peers) = peers::rides(config)? {
        let watcher = RideWatcher {
            alerts,
            city: city.clone(),
            peers,
        };
        tasks.spawn("rides", watcher.run(messages, tasks.shutdown()));
    }
    Ok(())
}
