/** Bookmarks and messages have links to the map without `/map`, such as `/console/?trip=…`. They open the map. */
import { effect } from '@preact/signals';
import { path, query, redirect } from '../../../shared/src/page/address';

const OF_MAP = ['trip', 'driver', 'at', 'hide', 'pin'];

effect(() => {
  const isForMap = path.value === '/' && OF_MAP.some((name) => query.value.has(name));
  if (isForMap) redirect(`/console/map${location.search}${location.hash}`);
});
