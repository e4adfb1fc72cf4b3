//! Reads XML into a tree of elements. Namespaces are ignored, because each version of a message has
//! its own.

use quick_xml::{
    Reader,
    escape::resolve_xml_entity,
    events::{BytesRef, BytesStart, Event},
};

use super::ReadError;

/// A statement has about 15 levels. Dropping a much deeper tree would overflow the stack.
const DEPTH_MAX: usize = 64;

#[derive(Debug, Default)]
pub struct Element {
    name: String,
    content: String,
    /// The attribute `Ccy` of an amount.
    pub currency: String,
    children: Vec<Element>,
}

impl Element {
    /// An element without a name, whose child is the root of the file.
    pub fn parse(xml: &str) -> Result<Self, ReadError> {
        let mut reader = Reader::from_str(xml);
        reader.config_mut().expand_empty_elements = true;
        let mut parents = Vec::new();
        let mut open = Self::default();
        loop {
            let event = reader.read_event();
            let damaged = |problem: &str| ReadError::Damaged {
                at_byte: reader.buffer_position(),
                problem: problem.to_owned(),
            };
            // The parser's own message would repeat text of any length from the file.
            match event.map_err(|_| damaged("it is not well-formed XML"))? {
                Event::Start(_) if parents.len() == DEPTH_MAX => {
                    return Err(damaged("its elements are nested too deeply"));
                }
                Event::Start(start) => {
                    parents.push(std::mem::replace(&mut open, Self::new(&start)));
                }
                Event::End(_) => {
                    let parent = parents.pop().ok_or_else(|| damaged("a tag is not open"))?;
                    let child = std::mem::replace(&mut open, parent);
                    open.children.push(child);
                }
                Event::Text(text) => open.content += &text.xml10_content(),
                Event::CData(text) => open.content += &text.xml10_content(),
                Event::GeneralRef(reference) => {
                    open.content +=
                        &resolved(&reference).ok_or_else(|| damaged("an entity is unknown"))?;
                }
                Event::DocType(_) => return Err(ReadError::NotCamt),
                Event::Eof if parents.is_empty() => return Ok(open),
                Event::Eof => return Err(damaged("it ends too early")),
                Event::Empty(_) | Event::Comment(_) | Event::Decl(_) | Event::PI(_) => (),
            }
        }
    }

    fn new(start: &BytesStart<'_>) -> Self {
        let currency = start.try_get_attribute("Ccy").ok().flatten();
        Self {
            name: start.local_name().as_ref().to_owned(),
            currency: currency.map(|it| it.value.into_owned()).unwrap_or_default(),
            ..Self::default()
        }
    }

    /// The elements at a path such as `RmtInf/Ustrd`.
    pub fn all(&self, path: &str) -> Vec<&Self> {
        path.split('/').fold(vec![self], |parents, name| {
            parents
                .into_iter()
                .flat_map(|parent| &parent.children)
                .filter(|child| child.name == name)
                .collect()
        })
    }

    pub fn text(&self) -> &str {
        self.content.trim()
    }

    /// The texts at these paths that are not empty.
    pub fn texts(&self, paths: &[&str]) -> Vec<&str> {
        paths
            .iter()
            .flat_map(|path| self.all(path))
            .map(Self::text)
            .filter(|text| !text.is_empty())
            .collect()
    }

    pub fn first_text(&self, paths: &[&str]) -> Option<&str> {
        self.texts(paths).first().copied()
    }
}

fn resolved(reference: &BytesRef<'_>) -> Option<String> {
    match reference.resolve_char_ref().ok()? {
        Some(character) => Some(character.to_string()),
        None => resolve_xml_entity(reference).map(str::to_owned),
    }
}
