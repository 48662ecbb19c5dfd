/** Adds to a member what a signed roster needs: its log lines, its operations, and the end after a removal. */
import { playOnce, type LoadedMember, type Steward } from '../supervisor/member.ts';
import { rosterRequests } from './roster-requests.ts';

/** A node that learns of its removal shuts down gracefully, and then throws `NodeRefused`. */
export function withMembership(member: LoadedMember): LoadedMember {
  const { membership } = member.loaded.network;
  if (membership === undefined) return member;

  const steward: Steward = async (handle, signal) => {
    membership.say = (level, line) => handle.log.say(level, line);
    membership.needsScenario = member.steward === undefined;
    handle.log.say('info', `has version ${membership.version} of the roster, signed by ${membership.registrar}`);
    handle.addOperations(rosterRequests(membership));

    const end = await (member.steward ?? playOnce)(handle, AbortSignal.any([signal, membership.removed]));
    membership.removed.throwIfAborted();
    return end;
  };
  return { ...member, steward };
}
