// The process, its machine, and the tools of `node:util`.
import assert from 'node:assert';
import { once } from 'node:events';
import { builtinModules, isBuiltin } from 'node:module';
import os from 'node:os';
import { createInterface } from 'node:readline/promises';
import { Readable } from 'node:stream';
import tty from 'node:tty';
import util from 'node:util';
import vm from 'node:vm';

function show(work) {
  try {
    console.log(work());
  } catch (error) {
    console.log(error instanceof Error, error.code, error.message);
  }
}
const shapeOf = (value) =>
  Object.entries(value)
    .map(([key, one]) => `${key}:${typeof one}`)
    .join(' ');

Object.assign(process.env, { NUMBER: 1, NOTHING: undefined });
show(() => [process.env.NUMBER, process.env.NOTHING, delete process.env.NUMBER, structuredClone(process.env).NUMBER]);
for (const code of ['2', 'two', 1.5, null]) show(() => ((process.exitCode = code), process.exitCode));
for (const value of [process.memoryUsage(), process.cpuUsage(process.cpuUsage()), process.resourceUsage()]) {
  show(() => shapeOf(value));
}
for (const value of [os.cpus()[0], os.cpus()[0].times, os.networkInterfaces().lo[0]]) show(() => shapeOf(value));
show(() => [os.tmpdir(), os.type(), os.freemem() < os.totalmem(), os.loadavg().length, os.constants.signals.SIGTERM]);
show(() => [tty.isatty(1), process.stdout.isTTY, process.stdout.fd, navigator.language, navigator.userAgent]);
show(() => [
  process.kill(process.pid, 0),
  isBuiltin('fs'),
  builtinModules.includes('net'),
  builtinModules.constructor === Array,
]);
show(() => process.kill(process.pid, 'SIGNONE'));

const alive = setInterval(() => {}, 1_000);
const signalled = once(process, 'SIGUSR2');
process.kill(process.pid, 'SIGUSR2');
console.log(await signalled);
clearInterval(alive);
util.deprecate(() => {}, 'it is old', 'OLD1')();
const [warning] = await once(process, 'warning');
console.log(warning.name, warning.code, warning.message);

show(() =>
  util.parseArgs({
    args: ['-p', '80', 'x'],
    options: { port: { type: 'string', short: 'p' } },
    allowPositionals: true,
  }),
);
show(() => [util.styleText('red', 'a'), util.styleText('red', 'a', { validateStream: false })]);
show(() => [
  String(new util.MIMEType('Text/HTML; Charset="a"')),
  util.debuglog('x').enabled,
  util.getSystemErrorName(-2),
]);
show(() => new URLPattern({ pathname: '/a/:id' }).exec('http://localhost/a/7').pathname);
show(() => [vm.runInThisContext('[1 + 1]'), vm.compileFunction('return a * 2', ['a'])(4)]);
show(() => assert.ok(os.EOL.length === 2));
show(() => assert(os.EOL.length === 3));
show(() => assert.deepStrictEqual({ a: [1, 2] }, { a: [1, 3] }));
console.log(await Array.fromAsync(createInterface({ input: Readable.from(['a\nb', 'c\r\n']) })));

function where() {
  const { prepareStackTrace } = Error;
  Error.prepareStackTrace = (_, sites) => sites;
  const [site] = new Error('here').stack;
  Error.prepareStackTrace = prepareStackTrace;
  const [{ functionName, scriptName, lineNumber }] = util.getCallSites(1);
  const files = [site.getFileName(), scriptName].map((file) => file.split('/').at(-1));
  return [files, site.getFunctionName(), site.getLineNumber(), site.getColumnNumber(), functionName, lineNumber];
}
show(where);
process.on('exit', (code) => console.log('exit', code));
