// What native code computes belongs to the program's realm.
import assert from 'node:assert';
import { StringDecoder } from 'node:string_decoder';
import util from 'node:util';

function thrown(call) {
  try {
    return call();
  } catch (error) {
    return [error instanceof Error, error.name, error.code];
  }
}

const bytes = new TextEncoder().encode('größe');
console.log(bytes, bytes instanceof Uint8Array, bytes.buffer instanceof ArrayBuffer, new TextDecoder().decode(bytes));
console.log(Buffer.from('größe').toString('base64'), Buffer.from('ff00', 'hex'), atob(btoa('text')));
console.log(new StringDecoder().write(bytes.subarray(0, 3)), await Promise.resolve('a').then(Buffer.from));
console.log(new URL('../b?c=1#d', 'http://a.example/x/y').href, new URLSearchParams({ a: 'b c' }).toString());
console.log(thrown(() => new URL('none')));
console.log(thrown(() => atob('!')));
console.log(thrown(() => assert.deepStrictEqual({ a: 1 }, { a: 2 })));
const value = { map: new Map([[1, new Set([new Date(0)])]]), list: [/a/u, new Float32Array(1)] };
console.log(value, util.isDeepStrictEqual(structuredClone(value), value));
console.log(util.format('%s %d %o', 'a', 1, Promise.resolve(2)), new DOMException('text', 'AbortError').code);
