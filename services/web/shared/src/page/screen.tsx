/** The main screen of an app: a map, and a panel over it. On a phone the panel is at the bottom, on a wide screen at the left. */
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { MapView, type Insets, type MapProps } from '../map/map-view';

const NOTHING: Insets = { top: 0, right: 0, bottom: 0, left: 0 };
/** The same as in app.css. */
const WIDE = matchMedia('(min-width: 860px)');
/** Space for the buttons over the map. */
const BAR_PX = 64;
/** The height of a banner with its margins. */
const BANNER_PX = 112;
/** Small changes of the panel do not move the map, unless it guides and has no space to spare. */
const STEP_PX = 48;

interface Props {
  map: MapProps;
  label: string;
  /** It stands at the top of the map, above the bar. */
  banner?: ComponentChildren;
  bar?: ComponentChildren;
  /** On a phone, the panel covers at most this part of the screen, in percent. The rest of it scrolls. */
  panelMax?: number;
  children: ComponentChildren;
}

export function Screen({ map, label, banner, bar, panelMax = 100, children }: Props) {
  const panel = useRef<HTMLElement>(null);
  const [covered, setCovered] = useState(NOTHING);
  const hasBanner = !!banner;
  useEffect(() => {
    const measure = () => {
      if (!panel.current) return;
      const { offsetWidth, offsetHeight, offsetLeft } = panel.current;
      const height = hasBanner ? offsetHeight : Math.ceil(offsetHeight / STEP_PX) * STEP_PX;
      const top = hasBanner ? BANNER_PX : WIDE.matches ? 0 : BAR_PX;
      const next = WIDE.matches ? { ...NOTHING, top, left: offsetLeft + offsetWidth } : { ...NOTHING, top, bottom: Math.min(height, innerHeight - 160) };
      setCovered((before) => (JSON.stringify(before) === JSON.stringify(next) ? before : next));
    };
    const observer = new ResizeObserver(measure);
    observer.observe(panel.current!);
    return () => observer.disconnect();
  }, [hasBanner]);
  return (
    <div class="screen" data-guided={hasBanner}>
      <MapView {...map} covered={covered} />
      {banner}
      <header class="bar">{bar}</header>
      <main class="panel" style={{ '--panel-max': panelMax / 100 }} ref={panel} aria-label={label}>
        {children}
      </main>
    </div>
  );
}
