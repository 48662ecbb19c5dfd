/**
 * Before a joint lease locks any money, the requester asks each owner for the *shape* of its data: the encoding of its
 * columns. It then chooses one encoding for the common model, and leaves out the members that do not fit.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { ShapeGiven } from '../../../protocols/market/home/messages.ts';
import { chooseEncodingTask, type Agreement, type Shapes } from '../../../protocols/market/joint-leases/encodings.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { changeJoint, isActive, leaveOutMember, updateJointRecord, type HeldJoint, type Joint } from './joint-state.ts';
import type { LeasingState } from './state.ts';

/** An owner has this long to answer, or its turn if that is shorter. */
const patienceUs = 60_000_000;

const activeProducts = ({ members }: Joint) => members.filter(isActive).map(({ product }) => product);

/** Asks once in each status period, and has the encoding chosen when all have answered or are left out. */
export function collectShapes(step: ChainStep, own: Own<LeasingState>, held: HeldJoint): void {
  const { joint, shapes } = held;
  const products = activeProducts(joint);
  const awaited = products.filter(({ id }) => !(id in shapes));
  if (awaited.length === 0) {
    const productShapes = products.map(({ id, shape }) => ({ product: id, encoding: shapes[id]!, rows: shape.rows }));
    changeJoint(own, joint.id, { computing: [] });
    return step.compute(chooseEncodingTask.name, joint.id, {
      shapes: productShapes,
      start: joint.start,
    } satisfies Shapes);
  }

  // Blocks are counted from the second request: the first after a restart may precede the newest head.
  const first = held.firstAsked ?? { at: step.now, height: step.height };
  changeJoint(own, joint.id, { triedIn: step.context.ticks, firstAsked: held.triedIn < 0 ? null : first });
  for (const { id, node, turnBlocks } of awaited) {
    const isSilent = step.now > first.at + patienceUs || step.height > first.height + turnBlocks;
    if (isSilent) leaveOutMember(own, joint.id, id, 'noAnswer');
    else step.send(node, { kind: 'ShapeWanted', joint: joint.id, product: id, training: joint.training });
  }
}

export function takeShape(step: ChainStep, own: Own<LeasingState>, from: NodeId, given: ShapeGiven): void {
  const { joint: id, product, encoding, refusal } = given;
  const held = own.state.joints?.[id];
  const member = held?.joint.members.find((one) => one.product.id === product);
  if (held === undefined || member?.product.node !== from) return step.reject('unknownLease', { from });
  if (held.joint.encoding !== null || product in held.shapes) return;

  if (encoding === null) leaveOutMember(own, id, product, refusal ?? 'notOffered');
  else changeJoint(own, id, { shapes: { ...held.shapes, [product]: encoding } });
}

/** Completes the terms, after which the members' leases are requested. */
export function adoptEncoding(own: Own<LeasingState>, joint: Joint, agreement: Agreement | null): void {
  const { id, training } = joint;
  for (const product of activeProducts(joint)) {
    if (!agreement?.products.includes(product.id)) leaveOutMember(own, id, product.id, 'otherColumns');
  }
  if (agreement === null) return;

  const { encoding, products } = agreement;
  updateJointRecord(own, id, { encoding, training: { ...training, joint: { id, encoding: encoding.blob, products } } });
}
