//! Lists the public items of a library with the crate `public-api`.
//!
//! Signatures name types without their modules, so that a type can move if its released path stays
//! as a re-export.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    fs,
    path::Path,
};

use public_api::{PublicItem, tokens::Token};
use rustdoc_types::{Attribute, Crate, Id, Item, ItemEnum, StructKind, VariantKind};

/// Each public path with the facts on which a program can rely, such as its methods' signatures.
pub(crate) type Items = BTreeMap<String, BTreeSet<String>>;

/// The fact that a program can list all fields of a struct, or all variants of an enum.
pub(crate) const EXHAUSTIVE: &str = "exhaustive";
/// Begins the fact that a literal, a `match` or an `impl` has to name a member.
pub(crate) const REQUIRES: &str = "requires ";
/// Begins the fact that an item is that of another crate, whose path follows.
pub(crate) const REEXPORTS: &str = "re-exports ";
/// Begins the fact that a type has another path in its crate. It is not recorded for a release.
pub(crate) const SAME_AS: &str = "same as ";

pub(crate) fn parse(text: &str) -> Items {
    let mut items = Items::new();
    for (path, fact) in text.lines().filter_map(|line| line.split_once('\t')) {
        items
            .entry(path.to_owned())
            .or_default()
            .insert(fact.to_owned());
    }
    items
}

pub(crate) fn read(json: &Path) -> anyhow::Result<Items> {
    let api = public_api::Builder::from_rustdoc_json(json)
        .omit_blanket_impls(true)
        .sorted(false)
        .build()?;
    let mut library = Library {
        documented: serde_json::from_str(&fs::read_to_string(json)?)?,
        listed: HashMap::new(),
    };
    for item in api.items() {
        library.listed.entry(item.id()).or_default().push(item);
    }
    let mut items = Items::new();
    for item in api.items().filter(|item| library.is_promised(item)) {
        let facts = library.facts(item);
        for path in library.owners(item) {
            items.entry(path).or_default().extend(facts.iter().cloned());
        }
    }
    Ok(items)
}

struct Library<'a> {
    documented: Crate,
    /// An item is listed once for each of its paths.
    listed: HashMap<Id, Vec<&'a PublicItem>>,
}

impl Library<'_> {
    fn kind(&self, id: Id) -> Option<&ItemEnum> {
        Some(&self.documented.index.get(&id)?.inner)
    }

    /// Leaves out the auto traits other than `Send` and `Sync`, and the methods of a trait's
    /// implementation, which follow from the trait.
    fn is_promised(&self, item: &PublicItem) -> bool {
        match (
            item.parent_id().and_then(|id| self.kind(id)),
            self.kind(item.id()),
        ) {
            (Some(ItemEnum::Impl(block)), Some(ItemEnum::Function(_))) => block.trait_.is_none(),
            (_, Some(ItemEnum::Impl(block))) if block.is_synthetic => {
                let name = block.trait_.as_ref().map(|it| it.path.as_str());
                !block.is_negative && matches!(name, Some("Send" | "Sync"))
            }
            _ => true,
        }
    }

    /// The path of an item in a module or of a variant, or else the paths of what contains it.
    fn owners(&self, item: &PublicItem) -> BTreeSet<String> {
        let is_variant = matches!(self.kind(item.id()), Some(ItemEnum::Variant(_)));
        let parents = item
            .parent_id()
            .filter(|&id| !matches!(self.kind(id), Some(ItemEnum::Module(_) | ItemEnum::Use(_))))
            .and_then(|id| self.listed.get(&id));
        match parents {
            Some(parents) if !is_variant => parents
                .iter()
                .flat_map(|parent| self.owners(parent))
                .collect(),
            Some(_) | None => [path(item)].into(),
        }
    }

    fn facts(&self, listed: &PublicItem) -> Vec<String> {
        let signature = signature(listed);
        // A function may become `const`.
        let mut facts = vec![signature.replacen("pub const fn ", "pub fn ", 1), signature];
        if let Some(ItemEnum::Use(import)) = self.kind(listed.id()) {
            facts.push(format!("{REEXPORTS}{}", import.source));
        }
        if let Some(item) = self.documented.index.get(&listed.id())
            && let Some(members) = self.required_members(item)
        {
            if matches!(item.inner, ItemEnum::Struct(_) | ItemEnum::Enum(_)) {
                facts.push(EXHAUSTIVE.to_owned());
            }
            let names = members
                .iter()
                .filter_map(|id| self.documented.index.get(id)?.name.as_ref());
            facts.extend(names.map(|name| format!("{REQUIRES}{name}")));
            for other in &self.listed[&listed.id()] {
                facts.push(format!("{SAME_AS}{}", path(other)));
            }
        }
        facts
    }

    /// `None` if the item can gain a member without breaking a program.
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "other items have no members"
    )]
    fn required_members(&self, item: &Item) -> Option<Vec<Id>> {
        if item.attrs.contains(&Attribute::NonExhaustive) {
            return None;
        }
        match &item.inner {
            ItemEnum::Struct(declared) => match &declared.kind {
                StructKind::Unit => Some(Vec::new()),
                StructKind::Tuple(fields) => fields.iter().copied().collect(),
                StructKind::Plain {
                    fields,
                    has_stripped_fields,
                } => (!has_stripped_fields).then(|| fields.clone()),
            },
            ItemEnum::Enum(declared) => Some(declared.variants.clone()),
            ItemEnum::Variant(declared) => match &declared.kind {
                VariantKind::Struct { fields, .. } => Some(fields.clone()),
                VariantKind::Plain | VariantKind::Tuple(_) => None,
            },
            ItemEnum::Trait(declared) => Some(
                declared
                    .items
                    .iter()
                    .copied()
                    .filter(|&id| !self.has_default(id))
                    .collect(),
            ),
            _ => None,
        }
    }

    fn has_default(&self, id: Id) -> bool {
        match self.kind(id) {
            Some(ItemEnum::Function(method)) => method.has_body,
            Some(ItemEnum::AssocConst { value, .. }) => value.is_some(),
            _ => false,
        }
    }
}

fn path(item: &PublicItem) -> String {
    item.tokens()
        .skip_while(|token| !matches!(token, Token::Identifier(_)))
        .take_while(|token| {
            matches!(
                token,
                Token::Identifier(_) | Token::Type(_) | Token::Function(_)
            ) || token.text() == "::"
        })
        .map(Token::text)
        .collect()
}

fn signature(item: &PublicItem) -> String {
    let mut tokens = item.tokens().peekable();
    let mut signature = String::new();
    while let Some(token) = tokens.next() {
        let is_module = matches!(token, Token::Identifier(_))
            && tokens.next_if(|next| next.text() == "::").is_some();
        // `Infallible` is an alias of `!`, which rustdoc resolves only in other crates' items.
        if matches!(token, Token::Primitive(name) if name == "never") {
            signature.push_str("Infallible");
        } else if !is_module {
            signature.push_str(token.text());
        }
    }
    // The bounds of this marker depend on the compiler that derives it.
    if signature.contains(" StructuralPartialEq for ") {
        return signature.replace(": PartialEq", "");
    }
    signature
}
