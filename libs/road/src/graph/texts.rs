//! Stores each name or class once, because many streets share it.

use std::collections::HashMap;

#[derive(Default)]
pub(super) struct Texts(HashMap<Box<str>, u32>);

impl Texts {
    /// The index of this text in [`Self::into_list`].
    pub fn intern(&mut self, text: &str) -> u32 {
        if let Some(index) = self.0.get(text) {
            return *index;
        }
        let index = self.0.len() as u32;
        self.0.insert(text.into(), index);
        index
    }

    pub fn into_list(self) -> Vec<Box<str>> {
        let mut list = vec![Box::default(); self.0.len()];
        for (text, index) in self.0 {
            list[index as usize] = text;
        }
        list
    }
}
