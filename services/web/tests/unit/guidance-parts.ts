export * from '../../driver/src/guidance/announcements';
export * from '../../driver/src/guidance/instructions';
export * from '../../driver/src/guidance/legs';
export * from '../../driver/src/guidance/progress';
export * from '../../driver/src/guidance/route';
export { chooseLanguage } from '../../shared/src/locale/texts';
export { setCountry } from '../../shared/src/locale/units';
export { tilesAlong } from '../../shared/src/map/tiles-ahead';
