/** The icons of the pages. They are drawn with lines on a square of 24 units. */
const PATHS = {
  back: 'M15 5l-7 7 7 7',
  leave: 'M10 5H5v14h14v-5M14 4h6v6M20 4l-9 9',
  muted: 'M4 9.500v5h3.500L12 18.500v-13l-4.500 4zM16 9.500l5 5M21 9.500l-5 5',
  route: 'M6 20a2 2 0 1 0 0-4 2 2 0 0 0 0 4zM18 8a2 2 0 1 0 0-4 2 2 0 0 0 0 4zM8 18h7a3 3 0 0 0 0-6H9a3 3 0 0 1 0-6h7',
  sound: 'M4 9.500v5h3.500L12 18.500v-13l-4.500 4zM15.500 9a4.500 4.500 0 0 1 0 6M18.500 6.500a8.500 8.500 0 0 1 0 11',
  papers: 'M6 3h9l4 4v14H6zM14 3v5h5M9 13h7M9 17h5',
  settings: 'M4 7h9M17 7h3M4 17h3M11 17h9M15 5v4M9 15v4',
};

export function Icon({ name }: { name: keyof typeof PATHS }) {
  return (
    <svg viewBox="0 0 24 24" width="26" height="26" aria-hidden="true" fill="none" stroke="currentColor" stroke-width="2" stroke-linecap="round" stroke-linejoin="round">
      <path d={PATHS[name]} />
    </svg>
  );
}
