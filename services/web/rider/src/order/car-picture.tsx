/** A car from the side, as the picture of a product. */
import type { CarKind } from './car-kind';

const SALOON = {
  body: 'M3 29v-6q0-3.5 4-4.5l8-1.5 7-6.5Q24 9 27 9h15q3 0 5.5 2l8 6.5 10 2q4.5 1 4.5 5V29q0 3-3 3H6q-3 0-3-3z',
  windows: 'M19.5 17.5l5-5q1-1 3-1h6v6zM35.5 11.5h6q2.5 0 4.5 1.5l5.5 4.5h-16z',
};
const VAN = {
  body: 'M3 29V13q0-8 7-8h35q3.5 0 6 2.5l8.5 9 6.5 2q4 1.5 4 5.5v5q0 3-3 3H6q-3 0-3-3z',
  windows: 'M6.5 16.5V13q0-5 4.5-5h9v8.5zM22 8h14.5v8.5H22zM38.5 8h6q2.5 0 4.5 2l6 6.5H38.5z',
};

const LOOKS: Record<CarKind, { shape: typeof VAN; colour: string }> = {
  saloon: { shape: SALOON, colour: '#f2a60d' },
  premium: { shape: SALOON, colour: '#4b5a69' },
  electric: { shape: SALOON, colour: '#2fae7d' },
  van: { shape: VAN, colour: '#a9b7c4' },
  accessible: { shape: VAN, colour: '#2f7fd1' },
};

export function CarPicture({ kind }: { kind: CarKind }) {
  const { shape, colour } = LOOKS[kind];
  return (
    <svg class="car-picture" viewBox="0 0 73 40" aria-hidden="true">
      <ellipse cx="36.5" cy="37.5" rx="33" ry="2" opacity=".18" />
      {kind === 'saloon' && <rect x="30" y="5.5" width="9" height="4" rx="1.2" fill="#c98400" />}
      <path d={shape.body} fill={colour} />
      <path d="M3 27.5h67V29q0 3-3 3H6q-3 0-3-3z" opacity=".16" />
      <path d={shape.windows} fill="#1d2b38" />
      <path d="M65 21.5h3.5l1 2.5H66z" fill="#fff" />
      <path d="M3 21h3v3H3z" fill="#d8432f" />
      {kind === 'accessible' && (
        <path d="M35.5 19v4.5h3.5l2 4M33.5 22.5a3 3 0 1 0 4.2 3.8" fill="none" stroke="#fff" stroke-width="1.5" stroke-linecap="round" stroke-linejoin="round" />
      )}
      {[17, 56].map((x) => (
        <circle key={x} cx={x} cy="31.5" r="4.5" fill="#dfe5ea" stroke="#10181f" stroke-width="3.5" />
      ))}
    </svg>
  );
}
