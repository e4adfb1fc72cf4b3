/** Dispatch explains its decisions in English. These are its sentences in German, with the names and times that they contain. */
import { translated } from '../../../shared/src/locale/texts';
import { translator } from '../../../shared/src/locale/translation';
import { isGerman } from './language';

const GERMAN = {
  'This trip got no driver: the best one, {0} ({1} away), was worth more for another trip.': 'Der beste Fahrer, {0} ({1} entfernt), war für eine andere Fahrt wertvoller.',
  'the best one, {0} ({1} away), was worth more for another trip.': 'Der beste Fahrer, {0} ({1} entfernt), war für eine andere Fahrt wertvoller.',
  'This trip got no driver: no free driver with a suitable vehicle was close enough to arrive in time, or a busy one will be sooner.':
    'Kein freier Fahrer mit passendem Fahrzeug war nahe genug, um rechtzeitig zu kommen, oder ein besetzter Wagen ist früher da.',
  'no free driver with a suitable vehicle was close enough to arrive in time, or a busy one will be sooner.':
    'Kein freier Fahrer mit passendem Fahrzeug war nahe genug, um rechtzeitig zu kommen, oder ein besetzter Wagen ist früher da.',
  'This trip was offered to driver {0} ({1} away).': 'Diese Fahrt wurde {0} angeboten ({1} entfernt).',
  'This trip went from driver {0} ({1} away) to driver {2} ({3} away); the swap saved {4} in all.': 'Diese Fahrt ging von {0} ({1} entfernt) an {2} ({3} entfernt); der Tausch sparte insgesamt {4}.',
  'This trip went from driver {0} ({1}) to driver {2} ({3} away); the swap saved {4} in all.': 'Diese Fahrt ging von {0} ({1}) an {2} ({3} entfernt); der Tausch sparte insgesamt {4}.',
  'This trip was given to driver {0} ({1} away), whose own trip another took over; the swap saved {2} in all.': 'Diese Fahrt bekam {0} ({1} entfernt), dessen eigene Fahrt ein anderer übernahm; der Tausch sparte insgesamt {2}.',
  'The trip begins at a rank or an airport, {0}': 'Die Fahrt beginnt an einem Taxistand oder Flughafen. Dort bekommt sie der erste passende Fahrer der Schlange.',
  'Driver {0} ({1} less) went to another trip ({2}), whose next driver was {3} away.': '{0} ({1} weniger) fuhr zu einer anderen Fahrt ({2}), deren nächster Fahrer {3} entfernt war.',
  'Driver {0} ({1} less) went to another trip ({2}), which had no other driver.': '{0} ({1} weniger) fuhr zu einer anderen Fahrt ({2}), die keinen anderen Fahrer hatte.',
  'Driver {0} ({1} less) was not chosen: the vehicle is kept {2}': '{0} ({1} weniger) wurde nicht gewählt: Das Fahrzeug bleibt für Fahrgäste frei, die seine Ausstattung brauchen.',
  'Driver {0} ({1} less) was not chosen: for the whole plan, {2}': '{0} ({1} weniger) wurde nicht gewählt: Für den ganzen Plan kostet dieser Fahrer mehr, als er an Zeit spart.',
  '1 more driver was closer and got other trips or none.': 'Näher war noch ein Fahrer, der eine andere Fahrt oder keine bekam.',
  '{0} more drivers were closer and got other trips or none.': 'Näher waren noch {0} Fahrer, die andere Fahrten oder keine bekamen.',
  'Driver {0} could not get this trip again: {1}': '{0} konnte diese Fahrt nicht noch einmal bekommen: abgelehnt, Angebot verpasst, zurückgegeben oder verloren.',
  'Policy {0} (version {1}) decided in window {2} with {3} open {4}, and considered {5} {6} for this trip.':
    'Das Verfahren {0} (Version {1}) entschied im Fenster {2} mit {3} offenen Anfragen und verglich {5} Fahrer für diese Fahrt.',
};

/** A sentence of dispatch in the language of the console. */
export const inOwnLanguage = isGerman ? translator('de', GERMAN) : translated;
