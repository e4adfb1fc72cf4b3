//! The words of addresses that have a meaning of their own, in the languages that hexcab knows. All
//! are written as [`crate::spelling::Word::plain`] has them: in small Latin letters.
//!
//! The languages are not kept apart, because visitors and bilingual towns mix them.

use std::{
    collections::{HashMap, HashSet},
    sync::LazyLock,
};

/// Kinds of streets. A line has a word and its abbreviations.
const STREET_TYPES: &str = "
    street st str
    avenue ave av
    boulevard blvd bd bld boul
    road rd
    drive dr
    lane ln
    court ct
    place pl
    square sq
    terrace ter terr
    highway hwy
    parkway pkwy
    circle cir
    crescent cres
    close cl
    plaza plz pza pl
    alley aly
    way wy
    strasse str
    gasse g
    weg
    platz pl
    allee al
    rue r
    chemin ch
    impasse imp
    quai
    route rte
    calle c cl
    carrer c
    avenida av ave avda
    avinguda av
    carretera ctra
    camino
    paseo
    placa pl
    rua r
    travessa tv trav
    alameda al
    praca pc pca
    rodovia rod
    via v
    viale vle
    piazza pza
    corso cso
    straat str
    laan ln
    plein
    gracht
    gatan g
    vagen v
    gade
    vej
    veien
    katu
    ulica ul
    ulice ul
    aleja al
    plac pl
    namesti nam
    utca u
    strada str
    sokak sk sok
    caddesi cd cad
    ulitsa ul
    vulytsya vul
    prospekt pr prosp
    pereulok per
    proezd pr
    shosse sh
    bulvar bul
    ploshchad pl
    naberezhnaya nab
    odos
    leoforos leof
    jalan jl
";

/// Other words that mean the same in a name.
const SYNONYMS: &str = "
    saint st ste sankt sainte
    santa sta
    santo sto
    mount mt
    fort ft
    north n
    south s
    east e
    west w
    northeast ne
    northwest nw
    southeast se
    southwest sw
    station stn sta
    center centre ctr
    theater theatre
    international intl
    building bldg
    junior jr
    doktor doctor docteur doutor dr
    professor professeur prof
    general gen gal
    marechal mal
    colonel coronel col cel
    president presidente pres pdt
    burgermeister bgm
    faubourg fbg
    hauptbahnhof hbf
    bezirkshauptmannschaft bh
    fachhochschule fh
    volksschule vs
    bolshaya bolshoy bol
    malaya malyy mal
";

/// Articles and prepositions.
const PARTICLES: &str = "
    the of de du des la le les der die das den dem am an im in zum zur bei auf del los las el da do
    dos di della dei van het na
";

/// Words between or before the two streets of a crossing.
const CROSSING_WORDS: &str = "
    and at corner intersection ecke und kreuzung et angle coin esquina con com y angolo hoek ugol
";

/// Words before a house number.
const NUMBER_WORDS: &str = "no nr num number nummer numero dom";

/// Words before the number of a flat, which is no part of the place.
const FLAT_WORDS: &str = "
    apt apartment appt appartement apto flat unit suite ste room floor fl top stiege tur wohnung whg
    zimmer etage piso andar sala interno kv kvartira podezd etazh
";

/// Words after the number of a floor.
const FLOOR_WORDS: &str = "floor fl stock og etage piso andar piano etazh";

/// Kinds of streets that some languages join to the name.
pub(crate) const STREET_ENDINGS: [&str; 16] = [
    "strasse", "str", "gasse", "weg", "platz", "allee", "straat", "laan", "plein", "gracht",
    "gatan", "vagen", "gade", "vej", "veien", "katu",
];

/// What follows the digits in `3rd` and `1er`.
pub(crate) const ORDINAL_ENDINGS: [&str; 7] = ["st", "nd", "rd", "th", "er", "ere", "eme"];

/// Line n has the words for the nth, and for the day in a name such as `Treze de Maio`. `I`, `V` and
/// `X` are more often letters.
const ORDINALS: &str = "\
    first ier premier premiere primeiro primero primo
    second ii deux dois due
    third iii trois tres tre
    fourth iv quatre quatro cuatro quattro
    fifth cinq cinco cinque
    sixth vi seis sei
    seventh vii sept sete siete sette
    eighth viii huit oito ocho
    ninth ix neuf nove nueve
    tenth dix dez diez dieci
    eleventh xi onze once
    twelfth xii douze doze doce
    thirteenth xiii treize treze trece
    fourteenth xiv quatorze catorze catorce
    fifteenth xv quinze quince
    sixteenth xvi seize dezesseis dieciseis
    seventeenth xvii dezessete diecisiete
    eighteenth xviii dezoito dieciocho
    nineteenth xix dezenove diecinueve
    twentieth xx vingt vinte veinte venti";

type Words = LazyLock<HashSet<&'static str>>;

static TYPES: Words = LazyLock::new(|| STREET_TYPES.split_whitespace().collect());
static LIGHT: Words = LazyLock::new(|| {
    [STREET_TYPES, PARTICLES, CROSSING_WORDS, NUMBER_WORDS]
        .into_iter()
        .flat_map(str::split_whitespace)
        .collect()
});

static SAME: LazyLock<HashMap<&'static str, Vec<&'static str>>> = LazyLock::new(|| {
    let mut same: HashMap<_, Vec<_>> = HashMap::new();
    for line in STREET_TYPES.lines().chain(SYNONYMS.lines()) {
        for word in line.split_whitespace() {
            let others = line.split_whitespace().filter(|other| *other != word);
            same.entry(word).or_default().extend(others);
        }
    }
    same
});

static ORDINAL: LazyLock<HashMap<&'static str, u32>> = LazyLock::new(|| {
    (1..)
        .zip(ORDINALS.lines())
        .flat_map(|(value, line)| line.split_whitespace().map(move |word| (word, value)))
        .collect()
});

pub(crate) fn is_street_type(word: &str) -> bool {
    word.len() > 1 && TYPES.contains(word)
}

pub(crate) fn is_light(word: &str) -> bool {
    LIGHT.contains(word)
}

pub(crate) fn is_crossing_word(word: &str) -> bool {
    has(CROSSING_WORDS, word)
}

/// Whether a word behind an address says nothing about its town: the code of a state, or a country.
pub(crate) fn is_region(word: &str) -> bool {
    const COUNTRIES: &str = "usa united states kingdom california canada australia austria osterreich germany deutschland \
        schweiz switzerland france italia italy espana spain nederland monaco";
    word.len() <= 2 || COUNTRIES.split(' ').any(|country| country == word)
}

pub(crate) fn is_flat_word(word: &str) -> bool {
    has(FLAT_WORDS, word)
}

pub(crate) fn is_floor_word(word: &str) -> bool {
    has(FLOOR_WORDS, word)
}

fn has(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|own| own == word)
}

/// The other words that can mean the same.
pub(crate) fn synonyms(word: &str) -> &'static [&'static str] {
    SAME.get(word).map_or(&[], Vec::as_slice)
}

/// Writes out the one abbreviation that is common in the addresses of maps.
pub(crate) fn written_out(word: &str) -> &str {
    if word == "str" { "strasse" } else { word }
}

pub(crate) fn ordinal(word: &str) -> Option<u32> {
    ORDINAL.get(word).copied()
}
