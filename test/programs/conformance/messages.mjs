// Clones, ports, blobs and serialized values.
import { Buffer, resolveObjectURL } from 'node:buffer';
import { once } from 'node:events';
import v8 from 'node:v8';
import threads from 'node:worker_threads';

console.log(threads.isMainThread, threads.threadId, threads.parentPort);
const bytes = new Uint8Array([1, 2, 3, 4]);
const rich = {
  map: new Map([[{ a: 1 }, new Set([2n])]]),
  date: new Date(0),
  pattern: /a/giu,
  views: [bytes, new DataView(bytes.buffer, 1, 2)],
  holes: Object.assign([], { 2: 'c', name: 'd' }),
  instance: new (class Point {
    x = -0;
  })(),
};
rich.self = rich;
for (const copy of [structuredClone(rich), v8.deserialize(v8.serialize(rich))]) {
  console.log(copy.map, copy.date, copy.pattern, copy.holes, copy.instance, [...copy.views[0]]);
  console.log(copy.self === copy, copy.map instanceof Map, copy.views[1] instanceof DataView, copy instanceof Object);
}
console.log(v8.serialize({ a: Buffer.from('b') }), v8.getHeapStatistics().heap_size_limit > 0);
const error = structuredClone(new RangeError('far', { cause: [1] }));
console.log(
  error instanceof RangeError,
  error.message,
  error.cause,
  structuredClone(new DOMException('a', 'AbortError')).code,
);
const moved = structuredClone(bytes, { transfer: [bytes.buffer] });
console.log(moved, bytes.length);

const marked = {};
threads.markAsUncloneable(marked);
const { port1, port2 } = new MessageChannel();
for (const value of [
  Symbol('s'),
  new WeakMap(),
  Promise.resolve(),
  marked,
  port1,
  new ReadableStream(),
  new URL('a:b'),
]) {
  try {
    console.log(structuredClone({ value }));
  } catch (thrown) {
    console.log(thrown instanceof DOMException, thrown.name, thrown.message.slice(-20));
  }
}

const inner = new MessageChannel();
port1.postMessage('first');
port1.postMessage({ port: inner.port1 }, [inner.port1]);
console.log(threads.receiveMessageOnPort(port2), port2.hasRef());
const [{ port }] = await once(port2, 'message');
inner.port2.postMessage([1]);
inner.port2.close();
const event = await new Promise((done) => port.addEventListener('message', done));
console.log(event instanceof MessageEvent, event.data, port instanceof MessagePort);
port1.close();
port2.ref();
await once(port2, 'close');

const [speaker, ...listeners] = Array.from({ length: 3 }, () => new BroadcastChannel('news'));
speaker.postMessage({ a: 1 }, []);
for (const [heard] of await Promise.all(listeners.map((one) => once(one, 'message')))) console.log(heard.data);
for (const channel of [speaker, ...listeners]) channel.close();

const stream = ReadableStream.from(['a', 'b']);
console.log(await Array.fromAsync(structuredClone(stream, { transfer: [stream] })));

const blob = new Blob(['abc', new Blob([Uint8Array.of(100, 101)]), 'f'], { type: 'Text/Plain' });
console.log(blob, await blob.text(), await blob.slice(2, -2).bytes(), await structuredClone(blob).arrayBuffer());
console.log(await Array.fromAsync(blob.stream()), await new Response(new File([blob], 'a.txt')).text());
const url = URL.createObjectURL(blob);
console.log(resolveObjectURL(url).size);
URL.revokeObjectURL(url);
console.log(resolveObjectURL(url));
