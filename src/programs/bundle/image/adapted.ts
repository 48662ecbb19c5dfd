/** The modules of packages that an image holds in another form, because they need an addon, thread or process. */
import { sep } from 'node:path';

/** These search the disk for an addon, which need not have been built. */
const addonLoaderCode = `module.exports = (name) => require(require('path').resolve('/', name.bindings ?? name)
  .replace(/(\\.node)?$/, '.node'));`;
const addonFinderCode = `exports.find = (manifest) =>
  require('path').resolve(manifest, '..', require(manifest).binary.module_name + '.node');`;

/** A transport of pino that only prints needs no thread. Any other is still refused. */
const printingTransportCode = `
;module.exports = ((original) => function (given) {
  const prints = ({ target, options }) => /pino-pretty|one-line-logger|^pino.file$/.test(target) &&
    typeof options?.destination !== 'string';
  if (!(given.targets ?? [given]).every(prints)) return original(given);
  console.error('orrery: pino prints plain JSON, since the thread of its transport is not simulated');
  return new (require('stream').Writable)({ write: (line, _, done) => (process.stdout.write(line), done()) });
})(module.exports);`;

const adaptations: readonly (readonly [pattern: RegExp, adapt: (text: string) => string])[] = [
  [/node_modules\/(?:bindings|node-gyp-build(?:-optional-packages)?)\/[\w-]+\.js$/u, () => addonLoaderCode],
  [/node-pre-gyp\/lib\/node-pre-gyp\.js$/u, () => addonFinderCode],
  // Commands ask a second Node for its flags, to pass them on.
  [/node_modules\/v8flags\/index\.js$/u, () => 'module.exports = (done) => process.nextTick(done, null, []);'],
  [/node_modules\/pino\/lib\/transport\.js$/u, (text) => text + printingTransportCode],
];

/** The bytes that an image holds for a file. */
export function adaptPackageFile(path: string, bytes: Buffer): Buffer {
  const name = path.replaceAll(sep, '/');
  const [, adapt] = adaptations.find(([pattern]) => pattern.test(name)) ?? [];
  return adapt === undefined ? bytes : Buffer.from(adapt(bytes.toString()));
}
