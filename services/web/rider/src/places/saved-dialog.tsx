/** Changes and removes Home and Work. */
import { texts } from '../../../shared/src/locale/texts';
import { Dialog } from '../parts/dialog';
import { Icon } from '../parts/icon';
import { save, saved, SAVED_NAMES } from './saved';
import { t as common } from '../texts';

const t = texts(
  { title: 'Saved places', remove: (name: string) => `Remove ${name}`, hint: 'Tap a place to change it. They stay on this device until you sign out.' },
  { title: 'Gespeicherte Orte', remove: (name) => `${name} entfernen`, hint: 'Tippen Sie auf einen Ort, um ihn zu ändern. Die Orte bleiben auf diesem Gerät, bis Sie sich abmelden.' },
);

export function SavedDialog({ close }: { close: () => void }) {
  return (
    <Dialog title={t().title} close={close}>
      <ul class="list saved">
        {SAVED_NAMES.map((name) => (
          <li key={name}>
            <a class="row" href={`/ride/search?for=${name}`}>
              <Icon name={name} />
              <span>
                <strong>{common()[name]}</strong>
                <small>{saved.value[name]?.name ?? common().addPlace}</small>
              </span>
            </a>
            {saved.value[name] && (
              <button
                class="quiet icon"
                aria-label={t().remove(common()[name])}
                onClick={(event) => {
                  // The button disappears, and the keyboard must not lose its place.
                  event.currentTarget.parentElement?.querySelector('a')?.focus();
                  save(name, undefined);
                }}
              >
                <Icon name="remove" size={20} />
              </button>
            )}
          </li>
        ))}
      </ul>
      <p class="hint">{t().hint}</p>
    </Dialog>
  );
}
