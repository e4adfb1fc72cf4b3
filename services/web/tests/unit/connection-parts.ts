/** The modules of connection.test.mjs as one, so that they share their state. */
export * from '../../shared/src/gateway/connection';
export * from '../../shared/src/gateway/freshness';
