/** Says on a map that its streets are missing. It belongs into a positioned element that has the size of the map. */
import { texts } from '../locale/texts';
import { lateParts } from './retry';
import './note.css';

const t = texts({ loading: 'Streets are loading…' }, { loading: 'Straßen werden geladen …' });

export function StreetsNote() {
  return lateParts.value > 0 ? <p class="map-note" role="status">{t().loading}</p> : null;
}
