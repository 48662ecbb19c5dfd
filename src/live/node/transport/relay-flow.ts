/**
 * Gives the circuits of a relay flow control: a sender waits while its receiver does not read.
 *
 * libp2p's relay queues all that a sender sends, without a limit. Here the bytes bypass that queue, and the library
 * only opens and closes the two streams of a circuit.
 */
import type { Stream, StreamMessageEvent } from '@libp2p/interface';
import { assert } from '../../../kernel/assert.ts';
import { reportHeld, resume } from './framing.ts';

/** With this many bytes that the receiver has not taken, the sender is paused. */
const backlogBytesMax = 256 * 1_024;

/** The private methods of libp2p's relay that make a circuit. Both get the same `options` for one circuit. */
interface RelayServer {
  handleConnect(request: { readonly stream: { unwrap(): Stream } }, options: object): Promise<void>;
  stopHop(request: object, options: object): Promise<Stream | undefined>;
}

function forward(source: Stream, target: Stream): void {
  reportHeld(source, () => 0);

  const dispatch = source.dispatchEvent.bind(source);
  source.dispatchEvent = (event) => {
    if (event.type !== 'message') return dispatch(event);
    if (target.writeStatus !== 'writable') return true;

    try {
      target.send((event as StreamMessageEvent).data);
    } catch {
      // A write that fails aborts its stream, and the library then ends the circuit.
    }
    if (target.writeBufferLength >= backlogBytesMax && source.readStatus === 'readable') source.pause();
    return true;
  };

  // libp2p announces `idle` in the middle of a write.
  const resumeSource = (): void => queueMicrotask(() => resume(source));
  target.addEventListener('idle', resumeSource);
  target.addEventListener('close', resumeSource);
}

/** Changes libp2p's relay service, and returns it. */
export function withFlowControl<Service extends object>(service: Service): Service {
  assert('handleConnect' in service && 'stopHop' in service, 'this version of libp2p makes circuits in another way');
  const server = service as RelayServer;
  const targets = new WeakMap<object, Stream | undefined>();

  const openTarget = server.stopHop.bind(server);
  server.stopHop = async (request, options) => {
    const target = await openTarget(request, options);
    targets.set(options, target);
    return target;
  };

  const connect = server.handleConnect.bind(server);
  server.handleConnect = (request, options) => {
    // The library unwraps the caller's stream just before it joins the two.
    const unwrap = (): Stream => {
      const caller = request.stream.unwrap();
      const target = targets.get(options)!;
      forward(caller, target);
      forward(target, caller);
      return caller;
    };
    return connect({ ...request, stream: { ...request.stream, unwrap } }, options);
  };
  return service;
}
