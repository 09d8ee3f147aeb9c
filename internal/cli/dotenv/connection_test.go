package dotenv

import (
	"math/rand/v2"
	"testing"
)

func TestConnectionEvidence(t *testing.T) {
	for want, texts := range map[Evidence][]string{
		StrongEvidence: {
			"Server=db;Password=x",
			"Server=tcp:db,1433; User Id=ada; Password=x;\r\n",
			"# production\nServer=db;Password=x\nServer=replica;Password=y\n",
			"Server=db;\nDatabase=shop;\nPassword=x;\n",
			"Password=a=b;Server=db",
			"AccountKey=YQ==;AccountName=shop",
			"Endpoint=sb://bus.example/;SharedAccessKey=YQ==",
			"DRIVER={ODBC Driver 18};Server=db;Pwd=x",
			"DSN=shop;UID=ada;PWD=x",
			"account=xy;user=a;password=x",
			"host=db password=x",
			"HOST=db USER=a PASSWORD=x",
			"DRIVER={A,b=c};UID=a;PWD=x",
			"host = db password = 'x y'",
			"client_id=shop&client_secret=x",
			"mysql:host=db;dbname=shop",
			"jdbc:db2://db:50000/shop:password=x;",
			"postgres://ada:YQ==@db/shop",
			"Server=db;Database=a;\nPassword=x",
			"Server=db;\nDatabase=a;\nPassword=x",
			"ServiceUri=https://x.crm.dynamics.com;ClientSecret=y",
			"bootstrap.servers=x;sasl.password=y",
		},
		WeakEvidence: {
			"cn=admin,dc=example",
			"DB_USER=ada DB_PASSWORD=x",
			"Server=db;Database=a\nPassword=x",
			"Account=a;\nWarehouse=b",
			"ENDPOINT=db:6379,password=x",
			"REDIS=cache:6379,password=x",
			"ConnectionStrings__Default=db;Password=x",
			"spring.jpa.options=a,b=c",
		},
		NoEvidence: {
			"DB_PASSWORD=k8&Z3=q1",
			"auth_header=Basic dXNlcjpwYXNzd28=",
			"ssh_key=ssh-rsa AAAAB3NzaC1yc2EAAA== me@h",
			"app_keys=aGVsbG8gd29ybGQxMg==,d29ybGQgaGVsbG8xMg==",
			"password=abc;",
			"password=abc;\nuser=ada",
			"DSN=Server=db;Password=x",
			"DSN=host=db password=x",
			"DSN=mysql:host=db;dbname=shop",
			"dsn=Server=db;Password=x",
			"OPTS=-Xmx1g -Dx=y",
			"MAKEFLAGS=-j4 CC=gcc",
			"DATABASE=jdbc:sqlserver://db;user=ada",
			"url=https://a.example/?b=1&c=2",
			"PASSWORD=x;y=z",
			"Server='db;Password=x'",
			"export host=db;x=1",
			"host=db\npassword=x y=z\n",
			"greeting=hello world",
		},
	} {
		for _, text := range texts {
			entries, _, err := Parse([]byte(text), "")
			if got := ConnectionEvidence(entries); err != nil || got != want {
				t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
			}
		}
	}
}

func TestGeneratedPasswordsAreNotConnectionStrings(t *testing.T) {
	const alphabet = letters + digits + "!#$%()*+-./:<>?@[]^_{|}~" + ";;;===&&&,,,   "
	random := rand.New(rand.NewPCG(1, 0))

	for range 20_000 {
		password := make([]byte, 8+random.IntN(33))
		for i := range password {
			password[i] = alphabet[random.IntN(len(alphabet))]
		}

		for _, name := range []string{"DB_PASSWORD", "password", "Pwd", "client_secret", "value"} {
			entries, _, err := Parse([]byte(name+"="+string(password)), "")
			if err != nil || ConnectionEvidence(entries) == StrongEvidence {
				t.Fatalf("%s=%s is refused: %v", name, password, err)
			}
		}
	}
}
