/** All simulated bindings, and the modules that take the place of Node's own. */
import type { Makers } from '../runtime/runtime.ts';
import { addressBindings } from './addresses.ts';
import { dnsBindings } from './dns.ts';
import { fetchModules } from './fetch.ts';
import { httpBindings } from './http.ts';
import { loopBindings } from './loop.ts';
import { processBindings, processModules } from './process.ts';
import { tcpBindings } from './tcp.ts';
import { valueBindings } from './values.ts';

export const bindings: Makers = {
  ...addressBindings,
  ...dnsBindings,
  ...httpBindings,
  ...loopBindings,
  ...processBindings,
  ...tcpBindings,
  ...valueBindings,
};

export const modules: Makers = {
  ...fetchModules,
  ...processModules,
};
