//! What a running service has for each of its cities.

use std::{fmt, sync::Arc};

/// A value for each city, in the order in which the cities were added. Cities are never removed, so
/// readers need no lock, and a reference stays valid. Clones share the values.
pub struct PerCity<T>(Arc<boxcar::Vec<(String, T)>>);

impl<T> PerCity<T> {
    pub fn add(&self, id: impl fmt::Display, value: T) {
        self.0.push((id.to_string(), value));
    }

    pub fn get(&self, id: &str) -> Option<&T> {
        self.iter()
            .find_map(|(known, value)| (known == id).then_some(value))
    }

    pub fn contains(&self, id: &str) -> bool {
        self.get(id).is_some()
    }

    pub fn iter(&self) -> impl Iterator<Item = (&str, &T)> + Clone {
        (0..).map_while(|index| self.entry(index))
    }

    pub fn ids(&self) -> impl Iterator<Item = &str> + Clone {
        (0..).map_while(|index| Some(self.entry(index)?.0))
    }

    pub fn values(&self) -> impl Iterator<Item = &T> + Clone {
        (0..).map_while(|index| Some(self.entry(index)?.1))
    }

    fn entry(&self, index: usize) -> Option<(&str, &T)> {
        let (id, value) = self.0.get(index)?;
        Some((id, value))
    }
}

impl<T> Default for PerCity<T> {
    fn default() -> Self {
        Self(Arc::new(boxcar::Vec::new()))
    }
}

impl<T> Clone for PerCity<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<Id: fmt::Display, T> FromIterator<(Id, T)> for PerCity<T> {
    fn from_iter<I: IntoIterator<Item = (Id, T)>>(entries: I) -> Self {
        let all = Self::default();
        for (id, value) in entries {
            all.add(id, value);
        }
        all
    }
}

impl<T: fmt::Debug> fmt::Debug for PerCity<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}
