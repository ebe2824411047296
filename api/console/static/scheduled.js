// Shows what begins without another decision, with the time and the way to stop it.

import { h } from './dom.js';
import { action, deploymentLink, waits, when } from './parts.js';
import { onItsWay } from './standing.js';
import { stateOf } from './text.js';

// scheduled reports whether a deployment begins by itself, once what it waits for is over.
export const scheduled = (d) => stateOf(d) === 'Pending' && Boolean(d.waitingCode) && d.waitingCode !== 'dry_run';

// stopped reports whether a deployment waits at a gate that does not open before somebody acts.
export const stopped = (d) => d.waitingCode === 'gate_closed';

// earlier lists the deployments that begin by themselves although a newer one waits.
export const earlier = (d) => (['AwaitingApproval', 'Pending'].includes(stateOf(d)) ? onItsWay(d.environment).filter((one) => one.id !== d.id && scheduled(one) && one.stateHistory?.[0]?.at < d.stateHistory?.[0]?.at) : []);

// begins says when a deployment begins, and how to stop it without this page.
export const begins = (d) => [d.mayBeginAt ? ['It starts automatically ', when(d.mayBeginAt), '. ']
  : stopped(d) ? 'It does not start until someone acts. ' : 'It starts automatically as soon as nothing blocks it. ',
  'To stop it, cancel it here or with ', h('code', `honua deployment cancel ${d.id} --reason WHY`), '.'];

// cancel returns the button that stops a deployment.
export const cancel = (d, { kind, name } = {}) => action({
  environment: d.environment, service: 'DeploymentService', label: 'Cancel deployment', name, role: 'deployer', kind, reason: 'required', method: 'CancelDeployment', request: ({ reason }) => ({ id: d.id, reason }), done: 'Cancelled.',
  title: `Cancel this deployment to ${d.environment}`, submit: 'Cancel deployment',
  confirm: `The deployment stops, and ${d.environment} keeps serving its current version. The layers that it changes are put on hold: their next change needs approval.`,
});

// entry shows a deployment that begins by itself on the page of something else.
export const entry = (d) => h('div.next', { 'data-key': d.id }, h('p', deploymentLink(d), ` ${waits(d)}.`), h('p.soft', begins(d)), cancel(d, { kind: 'small', name: `Cancel deployment ${d.id}` }));
