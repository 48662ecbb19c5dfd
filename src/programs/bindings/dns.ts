/** Name look-up among the nodes of a scenario. */
import { errorNumber, requestClass } from '../runtime/binding.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

interface LookUp {
  oncomplete(status: number, addresses?: readonly string[]): void;
}

function caresWrap({ loop, machine, realm }: Runtime): object {
  return {
    GetAddrInfoReqWrap: requestClass(),
    ChannelWrap: requestClass(),
    getaddrinfo(request: LookUp, name: string): number {
      const addresses = realm.adopt([...machine.hosts.lookUp(name)]);
      loop.post(() => request.oncomplete(errorNumber(addresses.length === 0 ? 'EAI_NONAME' : undefined), addresses));
      return 0;
    },
  };
}

export const dnsBindings: Makers = { cares_wrap: caresWrap };
