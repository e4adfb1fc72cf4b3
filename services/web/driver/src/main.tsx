import '../../shared/src/page/prepare-page';
import { render } from 'preact';
import { followLinks } from '../../shared/src/page/address';
import { registerWorker } from '../../shared/src/page/install';
import { App } from './app';
import '../../shared/src/page/theme.css';
import '../../shared/src/page/app.css';
import './driver.css';

followLinks('/drive/');
registerWorker();
render(<App />, document.getElementById('app')!);
