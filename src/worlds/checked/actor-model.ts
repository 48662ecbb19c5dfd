/** The former place of checker/actors/actor-model: models written for it keep working. */
export {
  ActorSystem,
  actorModel,
  type ActorModel,
  type CheckedAction,
  type CutMove,
} from '../../checker/actors/actor-model.ts';
