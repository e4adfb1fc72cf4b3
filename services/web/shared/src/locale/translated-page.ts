/**
 * Keeps a page current while the browser translates it.
 *
 * A translator replaces each text node by a `<font>` element. Preact still has the old node and changes that one, so the page would go
 * on saying "You are offline". Here the old nodes go back to their places, empty. When the app changes anything in their element, they
 * get their texts back, and the browser translates them again.
 */

/** For each translated element, its own text nodes with their texts. */
const originals = new WeakMap<Node, Map<Text, string>>();

const isTranslation = (node: Node) => node.nodeName === 'FONT';
const addsTranslation = (change: MutationRecord) => [...change.addedNodes].some(isTranslation);

function putBack({ target, removedNodes, nextSibling }: MutationRecord): void {
  for (const text of removedNodes) {
    if (!(text instanceof Text) || text.parentNode) continue;
    originals.set(target, (originals.get(target) ?? new Map<Text, string>()).set(text, text.data));
    text.data = '';
    target.insertBefore(text, nextSibling?.parentNode === target ? nextSibling : null);
  }
}

/** The translation has ended, and the browser has put its own copies of the texts in the place of the translations. */
function removeCopies({ target, addedNodes, removedNodes }: MutationRecord): void {
  if (![...removedNodes].some(isTranslation)) return;
  for (const node of addedNodes) if (node instanceof Text && originals.get(target)?.has(node) === false) node.remove();
}

function restore(element: Node, changed: ReadonlySet<Node>): void {
  const texts = originals.get(element);
  if (!texts) return;
  originals.delete(element);
  for (const translation of [...element.childNodes].filter(isTranslation)) translation.remove();
  for (const [text, data] of texts) {
    if (text.parentNode !== element) continue;
    if (!changed.has(text)) text.data = data;
    // Translators look for nodes that are added.
    element.insertBefore(text, text.nextSibling);
  }
}

export function followTranslation(page: Node): void {
  const observer = new MutationObserver((changes) => {
    const translated = new Set(changes.filter(addsTranslation).map((change) => change.target));
    // From the last change to the first, so that each node finds the neighbour that it had.
    for (const change of changes.toReversed()) if (translated.has(change.target)) putBack(change);
    const others = changes.filter((change) => !translated.has(change.target));
    const changed = new Set(others.map((change) => change.target));
    others.forEach(removeCopies);
    for (const node of changed) restore(node instanceof Text ? (node.parentNode ?? node) : node, changed);
    // The changes of this function are not those of the app.
    observer.takeRecords();
  });
  observer.observe(page, { subtree: true, childList: true, characterData: true });
}
