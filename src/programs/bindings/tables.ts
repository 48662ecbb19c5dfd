/** All simulated bindings, and the modules that take the place of Node's own. */
import type { Makers } from '../runtime/runtime.ts';
import { sqliteModules } from '../sqlite/node/module.ts';
import { addressBindings } from './addresses.ts';
import { blobBindings } from './blob.ts';
import { cryptoBindings } from './crypto/binding.ts';
import { dnsBindings } from './dns.ts';
import { fetchModules } from './fetch.ts';
import { fileBindings } from './files/bindings.ts';
import { httpBindings } from './http.ts';
import { loopBindings } from './loop.ts';
import { measureBindings } from './measures.ts';
import { messagingBindings } from './messaging.ts';
import { loaderBindings, loaderModules } from './modules/loaders.ts';
import { osBindings } from './os.ts';
import { processBindings, processModules } from './process.ts';
import { scriptBindings, scriptModules } from './scripts.ts';
import { standInBindings, standInModules } from './stand-ins.ts';
import { streamBindings } from './stream.ts';
import { tcpBindings } from './tcp.ts';
import { tlsBindings, tlsModules } from './tls.ts';
import { udpBindings } from './udp.ts';
import { valueBindings, valueModules } from './values.ts';
import { zlibBindings } from './zlib.ts';

export const bindings: Makers = {
  ...addressBindings,
  ...blobBindings,
  ...cryptoBindings,
  ...dnsBindings,
  ...fileBindings,
  ...httpBindings,
  ...loaderBindings,
  ...loopBindings,
  ...measureBindings,
  ...messagingBindings,
  ...osBindings,
  ...processBindings,
  ...scriptBindings,
  ...streamBindings,
  ...standInBindings,
  ...tcpBindings,
  ...tlsBindings,
  ...udpBindings,
  ...valueBindings,
  ...zlibBindings,
};

export const modules: Makers = {
  ...fetchModules,
  ...loaderModules,
  ...processModules,
  ...scriptModules,
  ...sqliteModules,
  ...tlsModules,
  ...standInModules,
  ...valueModules,
};
