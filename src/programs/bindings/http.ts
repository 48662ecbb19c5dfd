/** The parser of HTTP is lent. Its list of connections reads the real clock, so it is simulated. */
import { realBinding } from '../runtime/internals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

interface NativeParser {
  initialize(type: number, resource: object, headerBytesMax?: number, lenience?: number): void;
  execute(bytes: Uint8Array): unknown;
  close(): void;
}

function httpParser({ realm, natives }: Runtime): object {
  const { HTTPParser: Native } = realBinding<{ HTTPParser: new () => NativeParser }>('http_parser');
  class HTTPParser extends Native {
    constructor() {
      super();
      natives.add(this);
    }

    override initialize(type: number, resource: object, headerBytesMax?: number, lenience?: number): void {
      super.initialize(type, resource, headerBytesMax, lenience);
    }

    override execute(bytes: Uint8Array): unknown {
      return realm.adopt(super.execute(bytes));
    }

    override close(): void {
      if (natives.delete(this)) super.close();
    }
  }
  class ConnectionsList {
    all = (): unknown[] => [];
    idle = (): unknown[] => [];
    expired = (): unknown[] => [];
  }
  return { HTTPParser, ConnectionsList };
}

export const httpBindings: Makers = { http_parser: httpParser };
