# The settings that all nodes have in common. Each pod adds its name and address as environment variables. TrustedProxies are
# the private networks, in which the Ingress is. It says at which address clients reach the layers.
apiVersion: v1
kind: ConfigMap
metadata:
  name: honua-config
data:
  appsettings.Production.json: |
    {
      "GitOps": {
        "RepositoryUrl": "ssh://git@git.example.com/your-org/honua-config.git",
        "RepositoryPath": "/var/honua/gitops-repo",
        "StateDirectory": "/var/honua/deployments",
        "ApprovalDirectory": "/var/honua/approvals",
        "Credentials": { "SshKeyFile": "/var/run/honua/git/ssh-key", "SshKnownHostsFile": "/var/run/honua/git/known_hosts" },
        "Watcher": { "Branch": "main", "Environment": "production", "PollIntervalSeconds": 30 }
      },
      "Api": { "TrustedProxies": ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"] },
      "Ui": { "Address": "127.0.0.1:5080" },
      "Registry": { "DataDirectory": "/var/honua/data" },
      "Cluster": {
        "DataDirectory": "/var/honua/cluster",
        "BootstrapExpect": 3,
        "Join": ["honua-0.honua-peers:7702", "honua-1.honua-peers:7702", "honua-2.honua-peers:7702"],
        "GossipKey": "${file:/var/run/honua/secrets/gossip.key}",
        "Tls": {
          "CaFile": "/var/run/honua/tls/ca.crt",
          "CertFile": "/var/run/honua/tls/tls.crt",
          "KeyFile": "/var/run/honua/tls/tls.key"
        }
      },
      "Logging": { "Format": "json" }
    }
