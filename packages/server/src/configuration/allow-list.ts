import { MalformedValue } from './configuration-error.ts';
import { listOf, type ValueType } from './value-type.ts';

/** Origins of web pages, in the form that browsers send. `*` allows all. */
export const originList: ValueType<readonly string[]> = allowList({
  description: 'origins such as `https://ui.example`, separated by commas, or `*` for all',
  placeholder: 'ORIGINS',
  empty: [],
  parseItem: (item) => {
    const url = URL.parse(item);
    if (url !== null && /^https?:$/.test(url.protocol) && url.pathname === '/') return url.origin;
    throw new MalformedValue(`"${item}" is no origin of a web page; write it as https://ui.example`);
  },
});

/** Common names of certificates. */
export const commonNameList: ValueType<readonly string[]> = listOf({
  description: 'common names of certificates, separated by commas',
  placeholder: 'NAMES',
  parseItem: (item) => {
    if (item !== '') return item;
    throw new MalformedValue('has an empty name; separate names by commas');
  },
});

/** Host names without ports. As in etcd, `*` or an empty string allows all hosts. */
export const hostNameList: ValueType<readonly string[]> = allowList({
  description: 'names or IP addresses of hosts, separated by commas, or `*` for all',
  placeholder: 'HOSTS',
  empty: ['*'],
  parseItem: (item) => {
    if (/^[A-Za-z0-9._:-]+$/.test(item)) return item.toLowerCase();
    throw new MalformedValue(`"${item}" is no name of a host; write it as db.example`);
  },
});

function allowList(items: Parameters<typeof listOf>[0]): ValueType<readonly string[]> {
  return listOf({ ...items, parseItem: (item) => (item === '*' ? item : items.parseItem(item)) });
}
