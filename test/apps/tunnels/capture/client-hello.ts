/** Reads the TLS hello that a test has recorded. */
import { Malformed } from '../../../../src/apps/tunnels/capture/cursor.ts';
import { beginsHello, HandshakeReader } from '../../../../src/apps/tunnels/capture/handshake.ts';
import type { ClientHello } from '../../../../src/apps/tunnels/capture/hello.ts';

/**
 * The hello in the first bytes that a client sent over TCP, or undefined while it is incomplete. Throws `Malformed`.
 */
export function clientHelloOf(bytes: Uint8Array): ClientHello | undefined {
  if (bytes.length > 0 && !beginsHello(bytes)) throw new Malformed('the bytes do not begin with a TLS hello');
  const [hello] = new HandshakeReader('records').push(bytes);
  if (hello?.kind === 'server') throw new Malformed('the bytes hold a ServerHello');
  return hello;
}
