//! Reads an XML file (`.osm`), as Overpass, JOSM and the OpenStreetMap website export it. Only one
//! element is in memory at a time.

use std::{borrow::Cow, fs::File, io::BufReader, path::Path};

use hexcab_types::Point;
use quick_xml::{
    XmlVersion,
    events::{BytesStart, Event},
    reader::Reader,
};

use super::{
    ExtractError, Item, Member, MemberKind as Kind, Node, NodeVisitor, Progress, Tags, buffered,
    name,
};

/// The number of elements between two progress reports.
const PROGRESS_INTERVAL: u32 = 10_000;

pub(super) fn nodes(
    path: &Path,
    to: &mut dyn NodeVisitor,
    progress: Progress<'_>,
) -> Result<(), ExtractError> {
    each_element(path, progress, &mut |element| {
        // Deleted nodes have no coordinates.
        let (Kind::Node, Some(at)) = (element.kind, element.at) else {
            return;
        };
        if to.wants(element.id) {
            element.with_tags(|tags| {
                let id = element.id;
                to.take(Node { id, at, tags });
            });
        }
    })
}

pub(super) fn ways(
    path: &Path,
    to: &mut dyn FnMut(Item<'_>),
    progress: Progress<'_>,
) -> Result<(), ExtractError> {
    each_element(path, progress, &mut |element| {
        let Element { id, ref refs, .. } = *element;
        let members: &Vec<_> = &element
            .members
            .iter()
            .map(|&(kind, id, ref role)| Member { kind, id, role })
            .collect();
        element.with_tags(|tags| match element.kind {
            Kind::Way => to(Item::Way { id, refs, tags }),
            Kind::Relation => to(Item::Relation { members, tags }),
            Kind::Node => (),
        });
    })
}

struct Element {
    kind: Kind,
    id: i64,
    at: Option<Point>,
    refs: Vec<i64>,
    members: Vec<(Kind, i64, String)>,
    tags: Vec<(String, String)>,
}

impl Element {
    fn with_tags(&self, handle: impl FnOnce(Tags<'_>)) {
        let tags: Vec<(&str, &str)> = (self.tags.iter())
            .map(|(key, value)| (key.as_str(), value.as_str()))
            .collect();
        handle(Tags(&tags));
    }
}

fn each_element(
    path: &Path,
    progress: Progress<'_>,
    handle: &mut dyn FnMut(&Element),
) -> Result<(), ExtractError> {
    let mut reader: Reader<BufReader<File>> = Reader::from_reader(buffered(path)?);
    // `<node …/>` then gives a start and an end like a node with tags, so `Event::Empty` never
    // comes.
    reader.config_mut().expand_empty_elements = true;
    let mut buffer = Vec::new();
    let mut open = None;
    let mut whole = false;
    let mut count = 0_u32;
    loop {
        buffer.clear();
        let at = reader.buffer_position();
        let damaged = |problem: String| ExtractError::Damaged {
            file: name(path),
            at,
            problem,
        };
        let event = match reader.read_event_into(&mut buffer) {
            Ok(event) => event,
            Err(quick_xml::Error::Io(source)) => {
                return Err(ExtractError::Read {
                    file: name(path),
                    source: std::io::Error::new(source.kind(), source.to_string()),
                });
            }
            Err(error) => return Err(damaged(error.to_string())),
        };
        match event {
            Event::Start(start) => begin(&start, &mut open).map_err(damaged)?,
            Event::End(end) => {
                let ended = end.name();
                if kind(ended.as_ref()).is_some()
                    && let Some(element) = open.take()
                {
                    handle(&element);
                    count += 1;
                    if count.is_multiple_of(PROGRESS_INTERVAL) {
                        progress(at);
                    }
                }
                whole |= is(ended.as_ref(), "osm");
            }
            // The parser does not report a file that was cut off between two elements.
            Event::Eof if whole => return Ok(()),
            Event::Eof => return Err(damaged("the file ends before </osm>".to_owned())),
            Event::Empty(_)
            | Event::Text(_)
            | Event::CData(_)
            | Event::Comment(_)
            | Event::Decl(_)
            | Event::PI(_)
            | Event::DocType(_)
            | Event::GeneralRef(_) => (),
        }
    }
}

fn is(own: &(impl AsRef<[u8]> + ?Sized), name: &str) -> bool {
    own.as_ref() == name.as_bytes()
}

fn kind(name: &(impl AsRef<[u8]> + ?Sized)) -> Option<Kind> {
    match name.as_ref() {
        b"node" => Some(Kind::Node),
        b"way" => Some(Kind::Way),
        b"relation" => Some(Kind::Relation),
        _ => None,
    }
}

/// Handles the start of an element or of a part of one.
fn begin(start: &BytesStart<'_>, open: &mut Option<Element>) -> Result<(), String> {
    let own = start.name();
    if let Some(kind) = kind(own.as_ref()) {
        let id = number(start, "id")?.ok_or("an element has no id")?;
        let place = attribute(start, "lat")?.zip(attribute(start, "lon")?);
        let at = place
            .map(|(lat, lon)| {
                (lat.parse().ok().zip(lon.parse().ok()))
                    .and_then(|(lat, lon)| Point::from_degrees(lat, lon).ok())
                    .ok_or_else(|| {
                        format!("the coordinates of node {id} are out of range: {lat:?} {lon:?}")
                    })
            })
            .transpose()?;
        *open = Some(Element {
            kind,
            id,
            at,
            refs: Vec::new(),
            members: Vec::new(),
            tags: Vec::new(),
        });
    } else if let Some(element) = open {
        if is(own.as_ref(), "nd") {
            let node = number(start, "ref")?.ok_or("a way has a node without an id")?;
            element.refs.push(node);
        } else if is(own.as_ref(), "member") {
            let own_kind = attribute(start, "type")?.and_then(|name| kind(&*name));
            let member = own_kind.zip(number(start, "ref")?);
            let (kind, id) = member.ok_or("a member of a relation has no type or no id")?;
            let role = attribute(start, "role")?.unwrap_or_default();
            element.members.push((kind, id, role.into_owned()));
        } else if is(own.as_ref(), "tag") {
            let pair = attribute(start, "k")?.zip(attribute(start, "v")?);
            let (key, value) = pair.ok_or("a tag has no key or no value")?;
            element.tags.push((key.into_owned(), value.into_owned()));
        }
    }
    Ok(())
}

fn attribute<'a>(start: &'a BytesStart<'_>, name: &str) -> Result<Option<Cow<'a, str>>, String> {
    let found = start.try_get_attribute(name);
    let Some(attribute) = found.map_err(|error| error.to_string())? else {
        return Ok(None);
    };
    let value = attribute.normalized_value(XmlVersion::Implicit1_0);
    value.map(Some).map_err(|error| error.to_string())
}

fn number(start: &BytesStart<'_>, name: &str) -> Result<Option<i64>, String> {
    let Some(text) = attribute(start, name)? else {
        return Ok(None);
    };
    text.parse()
        .map(Some)
        .map_err(|_| format!("{name} is {text:?}, which is not a number"))
}
