/** Small line drawings for buttons and the navigation. They always stand beside a text, or have one for screen readers. */
const PATHS = {
  today: 'M3.5 16.500h13M5.5 13.500v-3M10 13.500v-9M14.5 13.500v-6',
  tariffs: 'M3.5 3.500h6l7 7-6 6-7-7zM7 7h.3',
  search: 'M9 14.500a5.5 5.5 0 1 0 0-11 5.5 5.5 0 0 0 0 11zM13 13l4 4',
  before: 'M12 4.5 6.5 10l5.5 5.5',
  after: 'M8 4.500l5.5 5.500L8 15.5',
  done: 'M4.5 10.500l3.5 3.5 7.5-8',
  papers: 'M5 3h7l3 3v11H5zM8 10h4M8 13h4',
  map: 'M10 17.5S4.5 12 4.5 8a5.5 5.5 0 0 1 11 0c0 4-5.5 9.5-5.5 9.500zM10 10a2 2 0 1 0 0-4 2 2 0 0 0 0 4z',
  book: 'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14zM10 7v6M7 10h6',
  trips: 'M6 16a2 2 0 1 0 0-4 2 2 0 0 0 0 4zM14 8a2 2 0 1 0 0-4 2 2 0 0 0 0 4zM8 14h5a2 2 0 0 0 0-4H7a2 2 0 0 1 0-4h5',
  alerts: 'M10 3.5 17.5 16.500h-15zM10 8.500v3.500M10 14v.3',
  drivers: 'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14zM10 11.500a1.5 1.5 0 1 0 0-3 1.5 1.5 0 0 0 0 3zM3.200 9l5.300.7M16.800 9l-5.300.7M10 11.500V17',
  riders: 'M10 10a3 3 0 1 0 0-6 3 3 0 0 0 0 6zM4 16.500c.8-3 3-4.5 6-4.500s5.200 1.5 6 4.5',
  fleets: 'M3.5 14v-3.500L5.5 6h9l2 4.500V14zM3.5 10.500h13M6 14v2M14 14v2',
  customers: 'M3.5 6.500h13v9h-13zM7.5 6.500v-2h5v2M3.5 10.500h13',
  books: 'M10 5.500c-1.500-1.200-4-1.500-6.500-1v10.500c2.500-.5 5-.2 6.500 1 1.500-1.200 4-1.500 6.500-1V4.500c-2.500-.5-5-.2-6.500 1zM10 5.500V16',
  payouts: 'M3 5.500h14v9H3zM10 12a2 2 0 1 0 0-4 2 2 0 0 0 0 4z',
  objections: 'M4 4.500h12V13H9.500L6 16.500V13H4z',
  replay: 'M4 10.500a6 6 0 1 0 1.800-4.300L4 8M4 4.200V8h3.800M10 7.200v3.300l2.200 1.5',
  city: 'M4 16.500v-9h5M9 16.500v-13h7v13M2.5 16.500h15M11.5 6.500h2M11.5 9.500h2M11.5 12.500h2',
  account: 'M10 17.500a7.5 7.5 0 1 0 0-15 7.5 7.5 0 0 0 0 15zM10 11a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5zM5.200 15.700c1-1.500 2.700-2.200 4.800-2.200s3.800.7 4.800 2.200',
  leave: 'M8 3.500H4v13h4M8.5 10H17m-3-3.5 3.5 3.5-3.5 3.5',
  theme: 'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14zM10 3v14M12.5 4.500v11M15 6v8',
  keys: 'M3 6h14v8.500H3zM6 9h.3M9 9h.3M12 9h.3M14.5 9h.3M7 12h6',
  more: 'M4 6h12M4 10h12M4 14h12',
  close: 'M5 5l10 10M15 5 5 15',
} as const;

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg viewBox="0 0 20 20" width="18" height="18" aria-hidden="true" fill="none" stroke="currentColor" stroke-width="1.5" stroke-linecap="round" stroke-linejoin="round">
      <path d={PATHS[name]} />
    </svg>
  );
}
