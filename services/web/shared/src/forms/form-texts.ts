/**
 * Shows what is wrong in a form under each field, in place of the browser's bubble. That bubble is in the browser's language, names only
 * one field, and disappears. Forms need no code for this: `required`, `min`, `pattern` and `setCustomValidity` work as usual.
 */
import { fieldProblem, type Field } from './field-problem';
import './form-texts.css';

/** The notes that are shown, each with the function that removes it. */
const notes = new Map<Field, { note: HTMLElement; remove: () => void }>();
let notesMade = 0;
/** Whether the browser is reporting the fields of a form, which it does one after another. */
let isReporting = false;

/** Whether the children of an element stand side by side, so that a note among them would not be under its field. */
function isRow(element: Element): boolean {
  const { display, flexDirection, gridTemplateColumns } = getComputedStyle(element);
  if (display.endsWith('flex')) return flexDirection.startsWith('row');
  return display.endsWith('grid') ? gridTemplateColumns.includes(' ') : display === 'inline';
}

/** The element after which the note of a field stands. */
function anchorOf(field: Field): Element {
  let anchor: Element = field.type === 'radio' ? (groupOf(field).at(-1) ?? field) : field;
  while (anchor.parentElement && anchor.parentElement !== field.form && isRow(anchor.parentElement)) anchor = anchor.parentElement;
  return anchor;
}

function groupOf(radio: Field): HTMLInputElement[] {
  return Array.from((radio.form ?? document).querySelectorAll<HTMLInputElement>('input[type="radio"]')).filter(({ name }) => name === radio.name);
}

/** Sets an attribute, and returns the function that takes this back. */
function setForNow(field: Field, name: string, value: string): () => void {
  const before = field.getAttribute(name);
  field.setAttribute(name, value);
  return () => (before === null ? field.removeAttribute(name) : field.setAttribute(name, before));
}

function show(field: Field, isFirst: boolean): void {
  notes.get(field)?.remove();
  const note = Object.assign(document.createElement('small'), { className: 'field-problem', id: `field-problem-${++notesMade}`, textContent: fieldProblem(field) ?? '' });
  // Screen readers read the others when their fields get the focus.
  if (isFirst) note.setAttribute('role', 'alert');
  anchorOf(field).after(note);
  const undo = [setForNow(field, 'aria-invalid', 'true')];
  // A note within the label is read with it.
  if (!note.closest('label')) undo.push(setForNow(field, 'aria-describedby', `${note.id} ${field.getAttribute('aria-describedby') ?? ''}`.trim()));
  const remove = () => {
    notes.delete(field);
    note.remove();
    for (const step of undo) step();
  };
  notes.set(field, { note, remove });
}

function onInvalid(event: Event): void {
  const field = event.target as Field;
  event.preventDefault();
  if (field.type === 'radio' && groupOf(field).find(({ disabled }) => !disabled) !== field) return;
  // A note in a closed fold would not be seen.
  for (let fold = field.closest('details'); fold; fold = fold.parentElement?.closest('details') ?? null) fold.open = true;
  show(field, !isReporting);
  changes.observe(document.body, { childList: true, subtree: true });
  if (isReporting) return;
  isReporting = true;
  field.focus();
  notes.get(field)?.note.scrollIntoView({ block: 'nearest' });
  setTimeout(() => (isReporting = false));
}

/** Removes the notes of fields that are right or gone, and updates the others. */
function update(): void {
  for (const [field, { note, remove }] of notes) {
    const problem = field.isConnected && field.willValidate ? fieldProblem(field) : undefined;
    if (!problem) remove();
    else if (note.textContent !== problem) note.textContent = problem;
  }
  if (notes.size === 0) changes.disconnect();
}

/** Pages also fill and remove fields by themselves, without an event. */
const changes = new MutationObserver(update);

export function showOwnFormTexts(): void {
  // `invalid` does not bubble.
  document.addEventListener('invalid', onInvalid, true);
  // The handlers of the field run first, because they can change its value or its own error.
  for (const name of ['input', 'change']) document.addEventListener(name, () => notes.size > 0 && setTimeout(update));
}
