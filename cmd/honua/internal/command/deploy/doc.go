// Package deploy has the commands that show and control deployments: status, ui, deployment, environment, notification
// and audit. A command that starts a deployment or a rollback follows it to its outcome, unless --async is given.
package deploy
