/** What MapLibre needs before the first map: its worker, and the format of the city's map. */
import { addProtocol, setWorkerUrl, type AddProtocolAction, type RequestParameters } from 'maplibre-gl';
import { Protocol } from 'pmtiles';
import { untilLoaded } from './retry';
// oxlint-disable-next-line import/default -- The build makes this module.
import workerUrl from './worker?worker&url';

setWorkerUrl(workerUrl);

let protocol = new Protocol();

type Tile = Awaited<ReturnType<AddProtocolAction>>;

/** The tiles that were requested ahead, by their addresses. */
const kept = new Map<string, { stop: AbortController; tile?: Uint8Array }>();

addProtocol('pmtiles', async (request, wanted) => {
  const tile = kept.get(request.url)?.tile;
  // MapLibre hands the bytes over to its worker, so it gets a copy.
  return tile ? { data: tile.slice().buffer } : loadTile(request, wanted.signal);
});

/** Keeps these tiles in memory, and forgets all others. Each call requests at most one, so that a weak network stays free for the trip. */
export function keepTiles(urls: readonly string[]): void {
  for (const [url, { stop }] of kept) {
    if (urls.includes(url)) continue;
    stop.abort();
    kept.delete(url);
  }
  const url = urls.find((one) => !kept.get(one)?.tile);
  if (!url || kept.has(url)) return;
  const entry: { stop: AbortController; tile?: Uint8Array } = { stop: new AbortController() };
  kept.set(url, entry);
  protocol.tile({ url, type: 'arrayBuffer' }, entry.stop).then(
    ({ data }) => {
      entry.tile = (data as Uint8Array | null) ?? new Uint8Array();
    },
    () => kept.delete(url),
  );
}

function loadTile(request: RequestParameters, wanted: AbortSignal): Promise<Tile> {
  let used = protocol;
  const load = (stop: AbortController): Promise<Tile> => {
    used = protocol;
    return used.tile(request, stop);
  };
  // A protocol remembers that the header or a directory of the file has failed.
  const forget = () => {
    if (protocol === used) protocol = new Protocol();
  };
  return untilLoaded(load, wanted, forget);
}
