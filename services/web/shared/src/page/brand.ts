/** The fleet's name and logo. The gateway puts them into the page and its icons. */
export const FLEET_NAME: string = document.querySelector<HTMLMetaElement>('meta[name=application-name]')?.content ?? '';
export const LOGO: string = `/${location.pathname.split('/')[1]}/icon-192.png`;
