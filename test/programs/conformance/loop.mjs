// The order of ticks, microtasks, timers and immediates, and the end of the loop.
import { AsyncLocalStorage } from 'node:async_hooks';
import { setTimeout as sleep } from 'node:timers/promises';

process.nextTick(() => console.log('tick'));
void Promise.resolve().then(() => console.log('promise'));
queueMicrotask(() => console.log('microtask'));
await sleep(5);

await new Promise((resolve) => {
  setTimeout(() => {
    setTimeout(() => resolve(console.log('timer')), 0);
    setImmediate(() => console.log('immediate'));
    void Promise.resolve().then(() => console.log('promise after a timer'));
    process.nextTick(() => console.log('tick after a timer'));
  }, 1);
});

process.on('uncaughtException', (error, origin) => console.log(origin, error.message));
setTimeout(() => {
  throw new Error('in a timer');
}, 1);
await sleep(20);
void Promise.reject(new Error('rejected'));
await sleep(20);
queueMicrotask(() => {
  throw new Error('in a microtask');
});
await sleep(20);

const storage = new AsyncLocalStorage();
const storeAfter = (store, ms) => storage.run(store, () => sleep(ms).then(() => storage.getStore()));
console.log(await Promise.all([storeAfter('a', 10), storeAfter('b', 1)]), storage.getStore());
console.log(await sleep(1_000_000, 'late', { signal: AbortSignal.timeout(5) }).catch((error) => error.cause.name));

setInterval(() => console.log('never'), 1_000_000).unref();
process.once('beforeExit', () => setTimeout(() => console.log('once more'), 1));
process.on('exit', (code) => console.log('exit', code));
