//! Closes a Kafka client on a thread that nobody waits for.
//!
//! Closing blocks while the broker does not respond, and can block for ever if the broker goes
//! away at that moment (librdkafka's issue 4519). On a thread of the runtime, even one for
//! blocking calls, that would keep the process from ending.

use std::ops::Deref;

/// A value that is dropped on a thread of its own.
pub struct Detached<T: Send + 'static>(Option<T>);

impl<T: Send> Detached<T> {
    pub const fn new(client: T) -> Self {
        Self(Some(client))
    }
}

impl<T: Send> Deref for Detached<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.0.as_ref().expect("only `drop` takes the client")
    }
}

impl<T: Send> Drop for Detached<T> {
    fn drop(&mut self) {
        let client = self.0.take();
        std::thread::spawn(move || drop(client));
    }
}

#[cfg(test)]
mod tests {
    use std::{
        sync::mpsc,
        thread::{self, ThreadId},
    };

    use super::*;

    struct Client(mpsc::Sender<ThreadId>);

    impl Drop for Client {
        fn drop(&mut self) {
            self.0.send(thread::current().id()).unwrap();
        }
    }

    #[test]
    fn a_client_closes_on_another_thread() {
        let (sender, closed_on) = mpsc::channel();
        drop(Detached::new(Client(sender)));
        assert_ne!(closed_on.recv().unwrap(), thread::current().id());
    }
}
