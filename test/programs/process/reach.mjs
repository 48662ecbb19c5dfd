// Prints the paths to objects that belong to another realm, and so to all nodes. It only runs simulated.
import { builtinModules } from 'node:module';

const [crypto, v8, zlib] = ['crypto', 'v8', 'zlib'].map((name) => process.getBuiltinModule(name));
const names = ['tls', ...builtinModules].filter((name) => !name.startsWith('_'));
const modules = Object.fromEntries(names.map((name) => [name, process.getBuiltinModule(name)]));
const made = {
  keys: crypto.generateKeyPairSync('ed25519'),
  hash: crypto.createHash('sha1'),
  gzip: zlib.createGzip(),
  copies: [structuredClone(new Map([[/a/u, new Date()]])), v8.deserialize(v8.serialize([new Set()]))],
  ports: new MessageChannel(),
  facts: [modules.os.cpus(), modules.os.userInfo(), process.getgroups(), modules.util.getCallSites()],
  pattern: new URLPattern().exec('http://localhost/'),
  blob: new Blob(['a']),
  thrown: await crypto.subtle.importKey('spki', new Uint8Array(3), 'Ed25519', true, []).catch((error) => error),
};

function rootOf(value) {
  const prototype = Object.getPrototypeOf(value);
  return prototype === null ? value : rootOf(prototype);
}

const paths = new Map(Object.entries({ globalThis, modules, made }).map(([path, value]) => [value, path]));
for (const [value, path] of paths) {
  const root = rootOf(value);
  if (root !== Object.prototype && Object.hasOwn(root, '__defineGetter__') && root.constructor?.prototype === root) {
    console.log(path);
    continue;
  }
  for (const key of [...Object.getOwnPropertyNames(value), '__proto__']) {
    try {
      const part = value[key];
      if (part instanceof Promise) part.catch(() => {});
      if (Object(part) === part && !paths.has(part) && path.length < 80) paths.set(part, `${path}.${key}`);
    } catch {
      // A getter of a prototype wants an instance.
    }
  }
}
console.log(paths.size > 3_000 ? 'searched' : 'too little was searched');
