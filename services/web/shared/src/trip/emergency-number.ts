/** The number that reaches the police or a common emergency centre, by the country of the city. */

/** Countries (ISO 3166) whose people know another number than 112. */
const COUNTRIES: Record<string, string> = {
  '911': 'US CA MX PR GU VI AS MP AR UY PY EC CR PA DO SV HN BS PH JO SA',
  '999': 'GB IM JE GG HK MO SG MY AE QA BH BD KE',
  '110': 'JP CN TW GT',
  '000': 'AU',
  '100': 'IL',
  '105': 'PE',
  '111': 'NZ',
  '113': 'VN',
  '119': 'JM LK',
  '122': 'EG',
  '123': 'CO',
  '133': 'CL',
  '190': 'BR',
  '191': 'TH',
  '15': 'PK',
};

/** 112 works in Europe, and in the mobile networks of most other countries. */
export function emergencyNumber(country: string | null | undefined): string {
  return Object.keys(COUNTRIES).find((number) => COUNTRIES[number]!.split(' ').includes(country ?? '')) ?? '112';
}
