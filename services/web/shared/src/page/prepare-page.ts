/** What every app needs of its page. An app imports this before its other modules. */
import './missing-features';
import { showOwnFormTexts } from '../forms/form-texts';
import { followTranslation } from '../locale/translated-page';

followTranslation(document.body);
showOwnFormTexts();
