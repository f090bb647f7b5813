export { methodShapes } from '../generated/message-shapes.ts';
export { fromJson } from './from-json.ts';
export { gatewayRoutes } from './gateway-routes.ts';
export { JsonFormatError } from './json-format-error.ts';
export { jsonText } from './json-text.ts';
export { parseJson } from './parse-json.ts';
export { toJson } from './to-json.ts';
