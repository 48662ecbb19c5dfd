// Asynchronous context, hooks, diagnostics and measures.
import {
  AsyncLocalStorage,
  AsyncResource,
  createHook,
  executionAsyncId,
  executionAsyncResource,
} from 'node:async_hooks';
import { randomBytes } from 'node:crypto';
import channels from 'node:diagnostics_channel';
import { createHistogram, monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzip } from 'node:zlib';

const storage = new AsyncLocalStorage();
const ways = {
  timer: (done) => setTimeout(done, 1),
  immediate: setImmediate,
  tick: process.nextTick,
  microtask: queueMicrotask,
  random: (done) => randomBytes(4, done),
  gzip: (done) => gzip('a', done),
  digest: (done) => crypto.subtle.digest('SHA-1', new Uint8Array(1)).then(done),
  bound: (done) => storage.run('other', setImmediate, AsyncResource.bind(done)),
};
const stores = Object.entries(ways).map(
  ([name, way]) => new Promise((done) => storage.run(name, way, () => done(storage.getStore()))),
);
console.log(await Promise.all(stores), storage.getStore());

const types = new Map();
const events = [];
const note = (what) => (id) => types.has(id) && events.push(`${what} ${types.get(id)}`);
const hook = createHook({
  init(id, type, _, resource) {
    if (['Job', 'Immediate'].includes(type)) types.set(id, type);
    resource.mark = executionAsyncResource().mark;
  },
  before: note('before'),
  after: note('after'),
  destroy: note('destroy'),
}).enable();
const job = new AsyncResource('Job');
const marked = job.runInAsyncScope(async () => {
  job.mark = executionAsyncId() === job.asyncId();
  await sleep(1);
  return executionAsyncResource().mark;
});
console.log('mark', await marked);
job.emitDestroy();
while (!events.includes('destroy Job')) await sleep(1);
hook.disable();
console.log(events);

const tracing = channels.tracingChannel('work');
tracing.subscribe({ start: () => console.log('start'), asyncEnd: ({ result }) => console.log('end', result) });
await tracing.tracePromise(async () => 7);

const observed = new Promise((done) => new PerformanceObserver(done).observe({ entryTypes: ['measure'] }));
performance.mark('a', { startTime: 1, detail: { a: 1 } });
performance.measure('span', { start: 'a', end: 5 });
console.log(
  (await observed).getEntries().map(({ name, duration }) => [name, duration]),
  performance.getEntriesByName('a')[0].detail,
);
const histogram = createHistogram();
for (const value of [1, 2, 9]) histogram.record(value);
console.log(histogram.mean, histogram.percentile(50), histogram.percentiles, histogram.maxBigInt);
const delay = monitorEventLoopDelay({ resolution: 1 });
delay.enable();
while (delay.count < 2) await sleep(2);
console.log(
  delay.disable(),
  delay.max > 5e5,
  Object.keys(performance.eventLoopUtilization()),
  performance.nodeTiming.name,
);

const domain = process.getBuiltinModule('domain').create();
const caught = new Promise((done) => domain.on('error', done));
domain.run(() =>
  setTimeout(() => {
    throw new Error('in a domain');
  }),
);
console.log((await caught).message);
