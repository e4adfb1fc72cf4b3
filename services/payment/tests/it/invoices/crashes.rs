//! The real process, which is killed at each crash point of invoices.

use std::{
    os::unix::process::ExitStatusExt as _,
    process::{Child, Command, Stdio},
    sync::Arc,
};

use hexcab_bus::topic;
use hexcab_chassis::{
    ClockConfig, Secret, Tasks,
    client::{ClientConfig, channel},
    crash, credentials,
};
use hexcab_payment::invoices::directory::Customers as _;
use hexcab_proto::{
    convert::name,
    identity::v1::{
        GetCustomerRequest, GetCustomerResponse, InvoicePeriod,
        customer_service_server::{CustomerService, CustomerServiceServer},
    },
    payment::v1::{
        ImportBankStatementRequest, InvoiceState, invoice_service_client::InvoiceServiceClient,
    },
};
use hexcab_testkit::{Broker, ReservedPort, eventually};
use serde_json::json;
use tokio::net::TcpListener;
use tonic::{
    Request, Response, Status,
    transport::{Server, server::TcpIncoming},
};

use super::{IN_MAY, InvoiceRig, JUNE, KnownCustomers, OPERATOR, new_id, payments, time};

const SERVICE_TOKEN: &str = "of the operator";
const SIGKILL: i32 = 9;

struct Identity(Arc<KnownCustomers>);

#[tonic::async_trait]
impl CustomerService for Identity {
    async fn get_customer(
        &self,
        request: Request<GetCustomerRequest>,
    ) -> Result<Response<GetCustomerResponse>, Status> {
        let id = name(&request.get_ref().name, "name")?;
        Ok(Response::new(GetCustomerResponse {
            customer: Some(self.0.customer(id).await?),
        }))
    }
}

/// Starts processes of the service on the database of a rig.
struct Launcher<'a> {
    rig: &'a InvoiceRig,
    identity_url: String,
    broker: Broker,
    port: ReservedPort,
    dir: tempfile::TempDir,
    _tasks: Tasks,
}

impl<'a> Launcher<'a> {
    async fn new(rig: &'a InvoiceRig) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let identity_url = format!("http://{}", listener.local_addr().unwrap());
        let identity = CustomerServiceServer::new(Identity(rig.customers.clone()));
        let server = Server::builder().add_service(identity);
        let tasks = Tasks::new();
        tasks.spawn("identity", async move {
            let incoming = TcpIncoming::from(listener);
            Ok(server.serve_with_incoming(incoming).await?)
        });
        let broker = Broker::start();
        for topic in topic::ALL {
            broker.create_topic(topic, 1);
        }
        Self {
            rig,
            identity_url,
            broker,
            port: ReservedPort::reserve(),
            dir: tempfile::tempdir().unwrap(),
            _tasks: tasks,
        }
    }

    /// Starts a process whose clock begins at `now`, and that kills itself at this point.
    fn start(&self, now: &str, crash_point: &str) -> Process {
        let order = self.dir.path().join("crash-point");
        std::fs::write(&order, crash_point).unwrap();
        let postgres = &self.rig.postgres;
        let clock = ClockConfig::starting_now(time(now), 1.0).unwrap();
        let settings = json!({
            "CLOCK": clock.to_string(),
            "CRASH_POINT": order,
            "EXIT_WITH_PARENT": std::process::id(),
            "KAFKA__BROKERS": self.broker.brokers(),
            "PEERS__IDENTITY": self.identity_url,
            "POSTGRES__URL": postgres.url.expose(),
            "POSTGRES__MIGRATE_AT_START": false,
            "POSTGRES__ACQUIRE_TIMEOUT_MS": postgres.acquire_timeout_ms,
            "POSTGRES__STATEMENT_TIMEOUT_MS": postgres.statement_timeout_ms,
            "POSTGRES__LOCK_TIMEOUT_MS": postgres.lock_timeout_ms,
            "POSTGRES__IDLE_IN_TRANSACTION_TIMEOUT_MS": postgres.idle_in_transaction_timeout_ms,
            "PROCESSOR__URL": self.rig.rig.sandbox.url(),
            "PROCESSOR__BALANCE_INTERVAL_S": 0,
            "RECONCILER__INTERVAL_S": 0,
            "SERVER__LISTEN": self.port.addr(),
            "TRIAL": true,
            "SERVER__SERVICE_TOKEN": SERVICE_TOKEN,
            "PEERS_TOKEN": credentials::generate("payment").expose(),
        });
        let mut command = Command::new(env!("CARGO_BIN_EXE_hexcab-payment"));
        command.env_clear().stdin(Stdio::null());
        for (key, value) in settings.as_object().unwrap() {
            let text = value.as_str().map_or_else(|| value.to_string(), Into::into);
            command.env(format!("HEXCAB_{key}"), text);
        }
        let log = std::fs::File::create(self.dir.path().join("log")).unwrap();
        Process(command.stdout(Stdio::null()).stderr(log).spawn().unwrap())
    }

    async fn until_killed(&self, mut process: Process) {
        let status = eventually(|| std::future::ready(process.0.try_wait().unwrap())).await;
        let log = std::fs::read_to_string(self.dir.path().join("log")).unwrap();
        assert_eq!(status.signal(), Some(SIGKILL), "{log}");
    }

    /// Sends a statement again and again, as a client does that gets no answer.
    async fn keep_importing(&self, request: &ImportBankStatementRequest) {
        let url = format!("http://{}", self.port.addr());
        let config = ClientConfig {
            service_token: Some(Secret::new(SERVICE_TOKEN)),
            ..ClientConfig::default().with_timeout(hexcab_testkit::TEST_TIMEOUT)
        };
        eventually(|| async {
            let mut client = InvoiceServiceClient::new(channel(&url, &config).unwrap());
            client.import_bank_statement(request.clone()).await.ok()
        })
        .await;
    }
}

struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[tokio::test]
async fn a_process_that_is_killed_at_each_crash_point_loses_and_repeats_nothing() {
    const REMINDERS_DUE: &str = "2008-06-22T18:00:00Z";
    assert!(crash::compiled_in(), "hexcab-testkit enables the feature");
    let rig = InvoiceRig::start().await;
    for _ in 0..2 {
        rig.ride(rig.customer(InvoicePeriod::Monthly), IN_MAY).await;
    }
    let launcher = Launcher::new(&rig).await;
    // Each process continues the work of the one before it.
    for (now, crash_point, invoices, mails) in [
        (JUNE, "payment.invoice.prepared", 0, 0),
        (JUNE, "payment.invoice.issued", 1, 1),
        (JUNE, "payment.invoice.issued", 2, 2),
        (REMINDERS_DUE, "payment.reminder.sent", 2, 3),
    ] {
        let process = launcher.start(now, crash_point);
        launcher.until_killed(process).await;
        let found = rig.list(InvoiceState::Open).await.len();
        let sent = rig.mails().await.len();
        assert_eq!((found, sent), (invoices, mails), "{crash_point}");
    }
    rig.work_at(REMINDERS_DUE).await;
    assert_eq!(rig.mails().await.len(), 4);
    let invoices = rig.list(InvoiceState::Open).await;
    let numbers: Vec<&str> = invoices.iter().map(|one| one.number.as_str()).collect();
    assert_eq!(numbers, ["SF-INV-2008-000001", "SF-INV-2008-000002"]);

    // The last transfer is in the second transaction.
    let others: Vec<String> = (0..99).map(|at| format!("X{at}")).collect();
    let mut transfers = vec![("R1", 20, "CRDT", numbers[0])];
    transfers.extend(others.iter().map(|it| (it.as_str(), 1, "CRDT", "")));
    transfers.push(("R2", 20, "CRDT", numbers[1]));
    let request = ImportBankStatementRequest {
        request_id: new_id(),
        content: payments::statement(&transfers).into_bytes(),
        operator: OPERATOR.to_owned(),
    };
    let process = launcher.start(REMINDERS_DUE, "payment.bank_entry.recorded");
    tokio::select! {
        () = launcher.until_killed(process) => {}
        () = launcher.keep_importing(&request) => panic!("the import was not interrupted"),
    }
    assert_eq!(rig.balance("bank").await, -2_000);
    let repeated = rig.import(&transfers, &request.request_id).await;
    assert_eq!(repeated.entries.len(), 101);
    assert_eq!(rig.balance("bank").await, -4_000);
    rig.assert_ledger_agrees().await;
}
