# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
apiVersion: v1
kind: ConfigMap
metadata:
  name: honua-config
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
data:
  appsettings.Production.json: |
    {
      "Api": {
        "TrustedProxies": [
          "10.0.0.0/8",
          "172.16.0.0/12",
          "192.168.0.0/16",
          "fc00::/7"
        ]
      },
      "Cluster": {
        "BootstrapExpect": 3,
        "DataDirectory": "/var/honua/cluster",
        "GossipKey": "${file:/var/run/honua/secrets/gossip.key}",
        "Join": [
          "honua-0.honua-peers:7702",
          "honua-1.honua-peers:7702",
          "honua-2.honua-peers:7702"
        ],
        "Tls": {
          "CaFile": "/var/run/honua/tls/ca.crt",
          "CertFile": "/var/run/honua/tls/tls.crt",
          "KeyFile": "/var/run/honua/tls/tls.key"
        }
      },
      "GitOps": {
        "ApprovalDirectory": "/var/honua/approvals",
        "Credentials": {
          "SshKeyFile": "/var/run/honua/git/ssh-key",
          "SshKnownHostsFile": "/var/run/honua/git/known_hosts"
        },
        "RepositoryPath": "/var/honua/gitops-repo",
        "RepositoryUrl": "ssh://git@git.example.com/your-org/honua-config.git",
        "StateDirectory": "/var/honua/deployments",
        "Watcher": {
          "Branch": "main",
          "Environment": "production",
          "PollIntervalSeconds": 30
        }
      },
      "Logging": {
        "Format": "json"
      },
      "Registry": {
        "DataDirectory": "/var/honua/data"
      },
      "Ui": {
        "Address": "127.0.0.1:5080"
      }
    }
