//! Starts the services of a city, and waits until all its processes are healthy.

use super::Running;
use super::member::{Member, wait_until_member_healthy};
use crate::{
    endpoints::control,
    folder::{CityFile, clock},
    machine::logs,
    services::{listen, url},
    stores::RunningStores,
    terminal,
};
use futures::future::join_all;
use std::{sync::Arc, time::Instant};

impl Running {
    /// Waits for the stores, then starts the services and waits until they are healthy.
    pub(crate) async fn launch(self: &Arc<Self>, started_at: Instant) -> anyhow::Result<()> {
        let (stores, services) = self
            .members
            .split_at(self.members.len() - self.services.len());
        self.wait_for_members(stores).await?;
        let RunningStores {
            kafka, cassandra, ..
        } = &self.running_stores;
        kafka.create_topics().await?;
        terminal::step(format_args!("kafka on {}", kafka.bootstrap()));
        if cassandra.is_some() {
            terminal::step(format_args!("cassandra on {}", listen(self.plan.cassandra)));
        }
        clock::save_in_task(self);
        for child in &self.services {
            child.run_in_task("child", &self.supervisors);
        }
        terminal::step(format_args!(
            "waiting until {} services are healthy",
            services.len()
        ));
        self.wait_for_members(services).await?;
        let file = self.update_process_ids();
        control::serve(self.plan.control, self.clone(), &self.endpoints).await?;
        if let Some(remembered) = &self.options.remembered {
            remembered.write(self.folder.path())?;
        }
        // Chaos runs read the logs while they grow.
        if !self.options.faults {
            let files = self.members.iter().map(|member| member.log.clone());
            logs::rotate_in_task(files.collect(), &self.endpoints);
        }
        // Last, because other programs take `city.json` as the sign that the city is ready.
        self.folder.publish(&file)?;
        terminal::step(format_args!(
            "{} services are healthy after {:.1} s",
            services.len(),
            started_at.elapsed().as_secs_f64()
        ));
        self.announce(&file);
        Ok(())
    }

    /// Prints the addresses, and what the operator should know.
    fn announce(&self, file: &CityFile) {
        terminal::title(format_args!(
            "hexcab: open {}/ in a browser",
            file.address()
        ));
        if file.public_url.is_some() {
            terminal::step(format_args!(
                "the proxy for this address forwards /webhooks to {}, and all other paths to {}",
                url(self.plan.webhook),
                file.gateway
            ));
        } else {
            terminal::step(format_args!(
                "gateway {}   gRPC {}   sign-in {}",
                file.gateway, file.gateway_grpc, file.sign_in
            ));
            terminal::step(format_args!(
                "console {}/console   (this link signs you in as an operator)",
                file.sign_in
            ));
        }
        let dir = self.folder.path().display();
        terminal::step(format_args!("directory {dir}   logs in {dir}/logs"));
        self.notices().iter().for_each(terminal::warn);
    }

    async fn wait_for_members(&self, which: &[Member]) -> anyhow::Result<()> {
        let waits = which.iter().map(wait_until_member_healthy);
        join_all(waits).await.into_iter().collect()
    }
}
