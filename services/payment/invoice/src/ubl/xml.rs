//! Builds the elements of a UBL file. An element without content is left out, because XRechnung
//! forbids empty elements.

use hexcab_text::plain;
use quick_xml::escape::escape;

/// Elements as XML text, one tag on each line. It can be empty.
#[derive(Default)]
pub struct Xml(pub String);

/// A basic component, which contains text.
pub fn basic(name: &str, text: &str) -> Xml {
    basic_with(name, "", text)
}

/// `attributes` is XML, such as ` unitCode="C62"`.
pub fn basic_with(name: &str, attributes: &str, text: &str) -> Xml {
    match &*escape(plain(text)) {
        "" => Xml::default(),
        text => Xml(format!("<cbc:{name}{attributes}>{text}</cbc:{name}>\n")),
    }
}

/// An aggregate component, which contains other elements.
pub fn aggregate(name: &str, children: impl IntoIterator<Item = Xml>) -> Xml {
    match Xml::from_iter(children).indented().as_str() {
        "" => Xml::default(),
        content => Xml(format!("<cac:{name}>\n{content}</cac:{name}>\n")),
    }
}

impl Xml {
    pub fn indented(&self) -> String {
        self.0.lines().flat_map(|line| ["  ", line, "\n"]).collect()
    }
}

impl FromIterator<Self> for Xml {
    fn from_iter<I: IntoIterator<Item = Self>>(elements: I) -> Self {
        Self(elements.into_iter().map(|element| element.0).collect())
    }
}
