import '../../shared/src/page/prepare-page';
import { render } from 'preact';
import { followLinks } from '../../shared/src/page/address';
import { App } from './app';
import { shareTokenWithOtherTabs } from './sign-in/other-tabs';
import '../../shared/src/page/theme.css';
import './styles/console.css';
import './styles/parts.css';
import './styles/forms.css';
import './styles/narrow.css';
import './frame/frame.css';
import './styles/lists.css';

shareTokenWithOtherTabs();
followLinks('/console/');
render(<App />, document.getElementById('app')!);
