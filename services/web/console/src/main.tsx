import '../../shared/src/page/prepare-page';
import { render } from 'preact';
import { followLinks } from '../../shared/src/page/address';
import { App } from './app';
import '../../shared/src/page/theme.css';
import './console.css';
import './parts.css';
import './forms.css';
import './narrow.css';
import './frame.css';
import './lists.css';

followLinks('/console/');
render(<App />, document.getElementById('app')!);
