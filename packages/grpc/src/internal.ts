export { type HttpExchange, httpHandlers } from './server/http-exchange.ts';
