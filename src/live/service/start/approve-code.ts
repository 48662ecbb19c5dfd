/** Lets the owner of a node's data decide which code of a scenario that node may run. */
import type { LoadRequest } from '../../../scenario/load.ts';
import type { NodeConfiguration } from '../configuration/node-configuration.ts';
import { liveServices } from '../live-services.ts';

/** The part of a `LoadRequest` for any command that loads the scenario of this node. */
export function requireApproval(
  configuration: NodeConfiguration,
  { startsTrainer }: { readonly startsTrainer: boolean },
): Pick<LoadRequest, 'approveCode'> {
  const approveCode = liveServices.find((services) => services.approveCode !== undefined)?.approveCode;
  return approveCode === undefined
    ? {}
    : { approveCode: (root) => approveCode({ ...configuration, startsTrainer }, root) };
}
