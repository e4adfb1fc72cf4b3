/** MapLibre's worker. As a part of the build, it works in the same browsers as the pages. */
import '../page/missing-features';
import 'maplibre-gl/dist/maplibre-gl-worker.mjs';
