// Top-level names that hide globals, imports that the bundler cannot follow, and the context of a signal's listener.
import { AsyncLocalStorage } from 'node:async_hooks';
import { createRequire } from 'node:module';

const [URL, Map, String, encodeURI, decodeURIComponent] = 'own names hide no globals'.split(' ');
console.log(URL, Map, String, encodeURI, decodeURIComponent);
console.log(createRequire(import.meta.url)('node:path').sep, import.meta.resolve('./a b.js').endsWith('/a%20b.js'));

const codeOf = (error) => [error instanceof Error, error.code];
// CommonJS that was compiled from TypeScript imports like this.
const hiddenImport = new Function('name', 'return import(name)');
const path = await hiddenImport('node:path');
console.log(path.sep, path.default.sep, await hiddenImport('an-absent-package').catch(codeOf));
for (const name of ['an-absent-package']) console.log(await import(name).catch(codeOf));
console.log(await import('an-absent-package').catch(codeOf));

const storage = new AsyncLocalStorage();
const alive = setInterval(() => {}, 1000);
process.on('SIGUSR2', () => {
  console.log('the store of a signal', storage.getStore());
  clearInterval(alive);
});
storage.run('of the sender', () => process.kill(process.pid, 'SIGUSR2'));
